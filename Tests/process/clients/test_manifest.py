"""Package.swift, as our own builds and as an app's build see it."""

import os
import subprocess

import pytest

from cluster import ROOT

SWITCH = "MARTLET_WARNINGS_AS_ERRORS"


@pytest.mark.parametrize("value", ["", "1"])
def test_warnings_are_errors_only_on_request(value, tmp_path):
    """Xcode passes -suppress-warnings to dependencies, and the compiler rejects the combination."""
    command = ["swift", "package", "--package-path", ROOT, "--scratch-path", tmp_path, "dump-package"]
    manifest = subprocess.run(command, env=os.environ | {SWITCH: value}, capture_output=True, text=True, check=True)
    assert ("treatAllWarnings" in manifest.stdout) == bool(value)


@pytest.mark.parametrize("tool", ["build", "simulate"])
def test_the_tools_that_share_a_build_request_it(tool):
    assert f"{SWITCH}=1" in (ROOT / "tools" / tool).read_text()
