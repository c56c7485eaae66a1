"""Machines that boot a real systemd, in containers on a network without an uplink. Needs root.

The files are an overlay over a root from `debian_roots`. Everything ends with `Machine.stop`, and when this process dies.
"""

import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import time
import uuid

from checks import Failed
from cluster import ROOT
from debian_roots import ENVIRONMENT
from privileges import cgroup_tree

BOOT = pathlib.Path(__file__).resolve().parent / "boot-machine"


class Machine:
    """One machine, named after its folder `home`. `network` is the path of a network namespace; the default is a new one."""

    def __init__(self, home, root, network=None):
        subprocess.run([ROOT / "tools" / "install-packages", "systemd-container"], check=True)
        self.home = pathlib.Path(home)
        self.home.mkdir(parents=True)
        self.cgroup = cgroup_tree() / f"martlet-test-{uuid.uuid4().hex}"
        self.first = None
        enter = ["nsenter", f"--net={network}"] if network else ["unshare", "--net"]
        with open(self.home / "console", "wb") as console:
            self.keeper = subprocess.Popen(
                [*enter, "unshare", "--mount", BOOT, self.home, root, self.cgroup], env=ENVIRONMENT,
                stdin=subprocess.PIPE, stdout=console, stderr=console, start_new_session=True)
        try:
            self.await_boot()
        except BaseException:
            self.stop()
            raise

    def await_boot(self):
        """Returns when a new systemd accepts commands and has started the basic system."""
        previous, deadline = self.first, time.monotonic() + 180
        while self.keeper.poll() is None and time.monotonic() < deadline:
            with contextlib.suppress(OSError, Failed):
                self.first = min((self.cgroup / "payload/init.scope/cgroup.procs").read_text().split(), key=int, default=None)
                if self.first not in (None, previous):
                    self.run("systemctl is-active multi-user.target")
                    return
            time.sleep(0.2)
        raise Failed(f"the machine does not boot:\n{(self.home / 'console').read_text(errors='replace')[-3000:]}")

    def reboot(self):
        self.run("systemctl reboot", may_fail=True)
        self.await_boot()

    def stop(self):
        """Like a power cut."""
        self.keeper.stdin.close()
        self.keeper.wait()

    def run(self, script, may_fail=False, seconds=300, is_online=False, **environment):
        """Runs lines of bash as root, and returns what they print. `is_online` gives them the host's network."""
        spaces = ["--mount", "--uts", "--ipc", "--pid", "--cgroup", *([] if is_online else ["--net"])]
        command = ["nsenter", "--target", self.first, *spaces, "--root", "--wd", "bash", "-e", "-o", "pipefail", "-c",
                   "cd\n" + script]
        # A file and not a pipe: what is started in there may outlive the call.
        with open(self.home / "output", "w+b") as output:
            done = subprocess.run(command, env={**ENVIRONMENT, **environment}, stdin=subprocess.DEVNULL, stdout=output,
                                  stderr=output, timeout=seconds)
            output.seek(0)
            text = output.read().decode("utf-8", "replace")
        if done.returncode != 0 and not may_fail:
            raise Failed(f"exit code {done.returncode} of\n{script}\n{text[-3000:]}")
        return text

    def unit(self, name, key="ActiveState"):
        """A property of a unit, such as MainPID."""
        return self.run(f"systemctl show --value --property={key} {name}").strip()

    def install(self, package):
        self.put(package, "/root/martlet.deb")
        return self.run("apt-get install -y ./martlet.deb", seconds=900)

    def read(self, path):
        return self.run(f"cat '{path}'")

    def exists(self, path):
        return self.run(f"[ -e '{path}' ] && echo yes", may_fail=True) == "yes\n"

    def put(self, source, path, mode=0o644):
        """Copies a file of the host into the machine."""
        # Through /proc: only what goes through the mounted overlay is seen in there.
        inside = f"/proc/{self.first}/root{path}"
        shutil.copyfile(source, inside)
        os.chmod(inside, mode)

    def write(self, path, text):
        pathlib.Path(f"/proc/{self.first}/root{path}").write_text(text)


@contextlib.contextmanager
def machine(home, root):
    made = Machine(home, root)
    try:
        yield made
    finally:
        made.stop()


def newest_package():
    """The last one that tools/package made."""
    packages = sorted((ROOT / "dist").glob("martlet_*.deb"), key=lambda path: path.stat().st_mtime)
    if not packages:
        raise Failed("there is no package: run tools/package")
    return packages[-1]


def with_version(package, change, directory):
    """The same package with another version: what there is before or after an upgrade."""
    tree = pathlib.Path(directory) / "tree"
    subprocess.run(["dpkg-deb", "-R", package, tree], check=True)
    # A release may change the configuration that it ships.
    for shipped in tree.glob("**/martlet/martlet.yaml"):
        shipped.write_text(shipped.read_text() + "# Another release\n")
    control = tree / "DEBIAN" / "control"
    control.write_text(re.sub(r"(?m)^Version: (.*)$", lambda line: f"Version: {change(line[1])}", control.read_text()))
    subprocess.run(["dpkg-deb", "--root-owner-group", "-Znone", "--build", tree, f"{tree}.deb"], check=True,
                   stdout=subprocess.DEVNULL)
    subprocess.run(["rm", "-r", tree], check=True)
    return f"{tree}.deb"
