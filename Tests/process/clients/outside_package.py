"""A Swift package outside the checkout, which depends on the latest commit by a git URL and a version."""

import shutil
import subprocess

from cluster import ROOT

SDK_TARGETS = {"MartletClient", "ClientTransport", "MartletMLS", "EncryptionRules"}
VERSION = "99.0.0"
MANIFEST = """// swift-tools-version: 6.2
import PackageDescription

let package = Package(
    name: "App",
    platforms: [.macOS(.v15)],
    dependencies: [.package(url: "%s", from: "%s")],
    targets: [.executableTarget(name: "App", dependencies: [.product(name: "MartletClient", package: "martlet")])]
)
"""


def build_outside(sources, folder):
    """Returns the program, after checking that it has needed no server code or system library."""
    repository, app = folder / "martlet", folder / "App"
    subprocess.run(["git", "clone", "--quiet", "--no-checkout", ROOT, repository], check=True)
    subprocess.run(["git", "-C", repository, "tag", VERSION, "HEAD"], check=True)
    shutil.copytree(sources, app / "Sources" / "App")
    (app / "Package.swift").write_text(MANIFEST % (repository.as_uri(), VERSION))
    subprocess.run(["swift", "build", "--product", "App"], cwd=app, check=True)
    products = app / ".build" / "debug"
    compiled = {path.parent.stem for path in products.glob("*.build/*.o")}
    ours = {path.name for path in [*(ROOT / "Sources").glob("*"), *(ROOT / "Sources").glob("*/*")]}
    assert compiled & ours == SDK_TARGETS, compiled & ours
    libraries = subprocess.run(["ldd", products / "App"], capture_output=True, text=True, check=True).stdout
    assert not any(name in libraries for name in ("libcrypto", "libssl", "rocksdb", "sqlite", "lz4")), libraries
    return products / "App"
