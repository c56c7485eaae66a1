"""Package.swift, as our own builds and as an app's build see it."""

import os
import subprocess

from cluster import ROOT


def manifest(scratch, **variables):
    command = ["swift", "package", "--package-path", ROOT, "--scratch-path", scratch, "dump-package"]
    return subprocess.run(command, env=os.environ | variables, capture_output=True, text=True, check=True).stdout


def test_an_app_gets_none_of_our_own_settings(tmp_path):
    """Xcode passes -suppress-warnings to dependencies, and the compiler rejects that with warnings as errors."""
    text = manifest(tmp_path)
    assert [word for word in ("treatAllWarnings", "MUTANTS", "-enable-testing", "-enable-cmo") if word in text] == []


def test_only_the_development_build_is_testable_and_has_the_planted_bugs(tmp_path):
    for kind in ("development", "package"):
        text = manifest(tmp_path, MARTLET_WARNINGS_AS_ERRORS="1", MARTLET_BUILD=kind)
        assert "treatAllWarnings" in text
        assert ("MUTANTS" in text) == ("-enable-testing" in text) == (kind == "development")
    assert "MARTLET_WARNINGS_AS_ERRORS=1 MARTLET_BUILD=$kind" in (ROOT / "tools" / "build").read_text()
