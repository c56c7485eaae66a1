"""Finds out what this machine permits. Root in a container often cannot mount file systems or create namespaces."""

import functools
import os
import pathlib
import subprocess
import tempfile

# Each probe runs in private namespaces, which the kernel removes when it exits.
PROBES = {
    "loop": "truncate -s 8M image && mkfs.ext4 -q image && mkdir disk && unshare --mount mount -o loop image disk",
    "netns": "unshare --mount --net ip link add one type veth peer name two",
    "cgroup": 'group=$(findmnt -fn -t cgroup2 -o TARGET) && mkdir "$group/probe$$" && rmdir "$group/probe$$"',
}


def cgroup_tree():
    return pathlib.Path(subprocess.check_output("findmnt -fn -t cgroup2 -o TARGET".split(), text=True).strip())


@functools.cache
def missing(*features):
    """Returns why a test that needs root and these features cannot run here, or None if it can."""
    if os.geteuid() != 0:
        return "needs root privileges"
    for feature in features:
        with tempfile.TemporaryDirectory() as directory:
            probe = subprocess.run(PROBES[feature], shell=True, cwd=directory, capture_output=True, text=True)
        if probe.returncode != 0:
            return f"needs {feature} support: {probe.stderr.strip()}"
    return None
