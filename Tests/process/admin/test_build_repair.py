"""A stale or interrupted cache repairs itself. The real tools work on tiny inputs, with their own system headers."""

import json
import os
import pathlib
import shutil
import subprocess

import pytest

from cluster import ROOT
from test_tooling import write

REPAIR = "Building again"
HEADER = "#ifndef VALUE_H\n#define VALUE_H\ninline int value() { return %d; }\n#endif\n"
COMMIT = "git init -q && git add . && git -c user.name=Test -c user.email=test@example.org commit -qm One"
MANIFEST = "// swift-tools-version: 6.2\nimport PackageDescription\nlet package = Package(%s)\n"


def shell(folder: pathlib.Path, script: str, status: int = 0) -> str:
    command = ["bash", "-euo", "pipefail", "-c", f'. "$0/building/repair.sh"\n{script}', ROOT / "tools"]
    environment = os.environ | {"XDG_CACHE_HOME": str(folder / "cache")}
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True)
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout


def test_a_system_header_may_change_between_builds_and_during_one(tmp_path):
    resources = json.loads(subprocess.check_output(["swiftc", "-print-target-info"]))["paths"]["runtimeResourcePath"]
    clang = pathlib.Path(resources).parents[1] / "bin" / "clang"
    source = "#include <value.h>\nint main() { return value(); }"
    write(tmp_path, {"system/value.h": HEADER % 1, "all.hpp": "#include <value.h>", "main.cc": source})
    build = f"""
        export CPLUS_INCLUDE_PATH=$PWD/system
        compile() {{
            if [ -f upgrade ]; then mv upgrade system/value.h; fi
            '{clang}' -O2 -fblocks -fPIC -std=c++17 -include-pch copy.hpp.pch main.cc -o main
        }}
        with_repairs scratch with_header '{clang}' all.hpp copy.hpp compile
        ./main || echo "value $?"
    """
    assert shell(tmp_path, build) == "value 1\n"
    copied = (tmp_path / "copy.hpp").stat().st_mtime_ns

    os.truncate(tmp_path / "copy.hpp.pch", 100)
    assert shell(tmp_path, build) == "value 1\n"
    assert (tmp_path / "copy.hpp").stat().st_mtime_ns == copied, "the objects stay valid"

    write(tmp_path, {"system/value.h": HEADER % 22})
    assert shell(tmp_path, build) == "value 22\n"
    assert (tmp_path / "copy.hpp").stat().st_mtime_ns > copied

    write(tmp_path, {"upgrade": HEADER % 103})
    output = shell(tmp_path, build)
    assert "has been modified since" in output and output.endswith("value 103\n")

    # The warning makes Clang open the header, so it notices the change itself.
    write(tmp_path, {"system/value.h": (HEADER % 4).replace("inline", "[[deprecated]] inline"), "upgrade": HEADER % 5})
    output = shell(tmp_path, build)
    assert "since the precompiled header" in output and output.endswith("value 5\n")

    write(tmp_path, {"main.cc": "a mistake"})
    assert REPAIR not in shell(tmp_path, build, status=1)


def test_half_written_modules_and_objects_are_compiled_again(tmp_path):
    write(tmp_path, {"main.swift": "print(42)", "scratch/x86-linux/debug/App.build/other.o": "kept"})
    build = """
        out=$PWD/scratch/x86-linux/debug
        compile() {
            [ -f "$out/App.build/main.o" ] ||
                swiftc -module-cache-path "$out/ModuleCache" -c main.swift -o "$out/App.build/main.o" || return
            swiftc -use-ld=lld "$out/App.build/main.o" -o main
        }
        with_repairs "$PWD/scratch" compile
        ./main
    """
    shell(tmp_path, build)
    for file in [*tmp_path.rglob("*.pcm"), *tmp_path.rglob("main.o")]:
        os.truncate(file, 1000)
    output = shell(tmp_path, build)
    assert output.count(REPAIR) == 2 and output.endswith("42\n")
    assert list(tmp_path.rglob("other.o"))


def test_only_unfinished_clones_are_deleted(tmp_path):
    write(tmp_path, {"origin/file": "text"})
    script = f"""
        (cd origin && {COMMIT})
        for name in good edited partial locked; do git clone -q origin checkouts/$name; done
        echo more >>checkouts/edited/file
        rm checkouts/partial/file
        touch checkouts/locked/.git/index.lock
        git clone -q --no-checkout origin checkouts/begun
        git clone -q --mirror origin repositories/good
        git init -q --bare repositories/begun
        mkdir checkouts/empty
        with_repairs "$PWD" false
    """
    assert shell(tmp_path, script, status=1).count(REPAIR) == 1
    left = shell(tmp_path, "echo checkouts/* repositories/*").split()
    assert left == ["checkouts/edited", "checkouts/good", "repositories/good"]


def test_repairs_that_do_not_help_end_with_advice(tmp_path):
    script = "compile() { mkdir -p scratch/checkouts/empty; return 3; }; with_repairs scratch compile"
    assert "Delete scratch" in shell(tmp_path, script, status=3)


@pytest.mark.slow
@pytest.mark.timeout(600)
def test_swiftpm_recovers_from_all_damage_at_once(tmp_path):
    library = 'name: "dep", products: [.library(name: "dep", targets: ["dep"])], targets: [.target(name: "dep")]'
    program = f'name: "app", dependencies: [.package(url: "{tmp_path.as_uri()}/dep", from: "1.0.0")], '
    program += 'targets: [.executableTarget(name: "app", dependencies: ["dep"])]'
    write(tmp_path, {"dep/Package.swift": MANIFEST % library, "dep/Sources/dep/a.swift": "public let value = 42"})
    write(tmp_path, {"app/Package.swift": MANIFEST % program, "app/Sources/app/main.swift": "import dep\nprint(value)"})
    shell(tmp_path / "dep", f"{COMMIT} && git tag 1.0.0")
    build = 'cd app; with_repairs "$PWD/.build" swift build -c release --disable-dependency-cache; .build/release/app'
    shell(tmp_path, build)
    scratch = tmp_path / "app" / ".build"
    for pattern in ("*.pcm", "*.o", "build.db", "description.json"):
        for file in scratch.rglob(pattern):
            os.truncate(file, 1000)
    shutil.rmtree(scratch / "checkouts" / "dep" / "Sources")
    assert shell(tmp_path, build).endswith("42\n")


@pytest.mark.slow
def test_a_python_environment_is_replaced_after_a_killed_upgrade(tmp_path):
    write(tmp_path, {"requirements.txt": ""})
    install = 'PIP_NO_INDEX=1 "$0/venv" %s requirements.txt'
    shell(tmp_path, install % "one")
    (pip,) = tmp_path.glob("one/lib/*/site-packages/pip/__main__.py")
    pip.write_text("raise SystemExit(1)")
    shell(tmp_path, install % "two", status=1)
    assert (tmp_path / "one" / "requirements.txt").exists(), "a failed upgrade keeps the environment"
    pip.write_text("import os; os.kill(os.getpid(), 9)")
    shell(tmp_path, install % "two", status=137)
    shell(tmp_path, install % "one" + "; one/bin/python -m pip --version")
