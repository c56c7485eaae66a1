"""Clean Debian 12 machines without systemd: files, processes and perhaps a network of their own. Needs root.

The files are an overlay over one system that debootstrap makes once (see `base`). Everything ends with `Machine.stop`,
and when this process dies.
"""

import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import time

from checks import Failed, say
from cluster import ROOT
from tool_cache import cached

STAND_INS = pathlib.Path(__file__).resolve().parent / "machines"
ENVIRONMENT = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LANG": "C.UTF-8", "HOME": "/root",
               "DEBIAN_FRONTEND": "noninteractive", "TERM": "dumb"}
KEEPER = """
set -e
mount -t overlay overlay -o "lowerdir=$1,upperdir=$2/files,workdir=$2/work" "$2/root"
mount --rbind /dev "$2/root/dev"
mount -t proc proc "$2/root/proc"
mkdir -p "$2/root/run/systemd/system"
cd "$2/root"
exec chroot . /bin/bash -c 'touch /run/ready; while sleep 0.2; do :; done'
"""


def base():
    """The folder of a system that is never changed again."""
    def make(folder):
        say("making a clean Debian 12 (some minutes, once)")
        subprocess.run([ROOT / "tools" / "install-packages", "debootstrap"], check=True)
        subprocess.run(["debootstrap", "bookworm", folder], check=True, stdout=subprocess.DEVNULL)

    # The version of base-files changes with every point release.
    release = subprocess.check_output(["apt-cache", "madison", "base-files"], text=True)
    return cached("debian", "bookworm", release, make=make)


class Machine:
    """One machine. `lower` are folders over which it begins; `network` is the name of a network namespace."""

    def __init__(self, home, lower=None, network=None):
        self.home = pathlib.Path(home)
        for name in ("files", "work", "root"):
            (self.home / name).mkdir(parents=True)
        os.chmod(self.home / "files", 0o755)
        enter = ["ip", "netns", "exec", network] if network else []
        self.keeper = subprocess.Popen(
            [*enter, "unshare", "--mount", "--pid", "--fork", "--kill-child", "bash", "-c", KEEPER, "keeper",
             str(lower or base()), str(self.home)], stdin=subprocess.DEVNULL)
        for _ in range(200):
            if (self.home / "files" / "run" / "ready").exists():
                break
            if self.keeper.poll() is not None:
                break
            time.sleep(0.05)
        else:
            self.stop()
        if self.keeper.poll() is not None:
            raise Failed("the machine does not start: is this root on Linux with overlayfs?")
        children = pathlib.Path(f"/proc/{self.keeper.pid}/task/{self.keeper.pid}/children")
        self.first = children.read_text().split()[0]

    def stop(self):
        self.keeper.kill()
        self.keeper.wait()

    def run(self, script, may_fail=False, seconds=300, **environment):
        """Runs lines of bash as root, and returns what they print."""
        command = ["nsenter", "--target", self.first, "--mount", "--pid", "--net", "--root", "--wd", "bash", "-e", "-o",
                   "pipefail", "-c", "cd\n" + script]
        # A file and not a pipe: what is started in there may outlive the call.
        with open(self.home / "output", "w+b") as output:
            done = subprocess.run(command, env={**ENVIRONMENT, **environment}, stdin=subprocess.DEVNULL, stdout=output,
                                  stderr=output, timeout=seconds)
            output.seek(0)
            text = output.read().decode("utf-8", "replace")
        if done.returncode != 0 and not may_fail:
            raise Failed(f"exit code {done.returncode} of\n{script}\n{text[-3000:]}")
        return text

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
        """Changes the text of a file that is there."""
        pathlib.Path(f"/proc/{self.first}/root{path}").write_text(text)

    def use_services(self):
        """`systemctl` and `journalctl` that start and show services as their units say.

        In the place of the real ones: apt gives the scripts of packages a PATH without /usr/local.
        """
        for tool in STAND_INS.iterdir():
            self.put(tool, f"/usr/bin/{tool.name}", 0o755)


@contextlib.contextmanager
def machine(home, **options):
    made = Machine(home, **options)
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
    control = tree / "DEBIAN" / "control"
    control.write_text(re.sub(r"(?m)^Version: (.*)$", lambda line: f"Version: {change(line[1])}", control.read_text()))
    subprocess.run(["dpkg-deb", "--root-owner-group", "-Znone", "--build", tree, f"{tree}.deb"], check=True,
                   stdout=subprocess.DEVNULL)
    subprocess.run(["rm", "-r", tree], check=True)
    return f"{tree}.deb"
