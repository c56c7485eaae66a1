"""The Swift SDK and martlet.js pass the same scenario on three nodes, through a killed node and an expired token."""

import asyncio
import pathlib
import shutil
import subprocess

import pytest

import conformance
from cluster import ROOT
from javascript import bundle, node

MANIFEST = """// swift-tools-version: 6.2
import PackageDescription

let package = Package(
    name: "App",
    platforms: [.macOS(.v15)],
    dependencies: [.package(url: "%s", branch: "sdk")],
    targets: [.executableTarget(name: "App", dependencies: [.product(name: "MartletClient", package: "martlet")])]
)
"""


@pytest.mark.cluster(nodes=3, partitions=4)
async def test_both_sdks(cluster, tmp_path):
    script = pathlib.Path(__file__).with_name("conformance.mjs")
    commands = {"swift": [conformance.built("SDKConformanceKit")], "js": node("--no-warnings", script, bundle())}
    await conformance.run(cluster, commands, tmp_path)


@pytest.mark.slow
@pytest.mark.timeout(3600)
async def test_a_package_outside_the_checkout(start_cluster, tmp_path):
    """Builds the same driver as an app would, from a git URL of the latest commit."""
    repository, app = tmp_path / "martlet", tmp_path / "App"
    subprocess.run(["git", "clone", "--quiet", "--no-checkout", ROOT, repository], check=True)
    subprocess.run(["git", "-C", repository, "branch", "sdk", "HEAD"], check=True)
    shutil.copytree(ROOT / "Tests" / "SDKConformanceKit", app / "Sources" / "App")
    (app / "Package.swift").write_text(MANIFEST % repository.as_uri())
    await asyncio.to_thread(subprocess.run, ["swift", "build", "--product", "App"], cwd=app, check=True)
    products = app / ".build" / "debug"
    compiled = {path.parent.stem for path in products.glob("*.build/*.o")}
    ours = {path.name for path in [*(ROOT / "Sources").glob("*"), *(ROOT / "Sources").glob("*/*")]}
    assert compiled & ours == {"MartletClient"}
    libraries = subprocess.run(["ldd", products / "App"], capture_output=True, text=True, check=True).stdout
    assert not any(name in libraries for name in ("libcrypto", "libssl", "rocksdb", "sqlite", "lz4")), libraries
    await conformance.run(await start_cluster(nodes=3, partitions=4), {"swift": [products / "App"]}, tmp_path)
