#!/usr/bin/env python3
"""Checks the structure of Sources/Web, which docs/architecture.md describes. tools/check-layers runs this."""

import graphlib
import pathlib
import posixpath
import re
import sys
from typing import NamedTuple

SOURCES = pathlib.Path(__file__).resolve().parents[2] / "Sources" / "Web"
# A file may import from its own layer and from those before it. It belongs to the longest prefix of its path.
LAYERS = ["mls/", "sdk/", "app/lib/", "app/state/", "app/ui/", "app/features/", "app/", "console/"]
PACKAGES = {"martlet": "sdk/martlet.js", "preact": "app/lib/preact.d.ts", "zxing": "app/lib/zxing.d.ts"}
# Pure functions on text, which both the SDK and the page bundle.
SHARED = "sdk/text/"
ENTRY_POINTS = ("index.js", "screens.js")
WORKER_FILES = ("app/worker.js", "app/worker-mls.js")
# The files that the top of app/ may hold. Everything else belongs to a layer or a feature.
ROOT_FILES = {"app/app.js", "app/kinds.js", "app/public/retry.js", "app/screens.js", *WORKER_FILES}

E2EE = "sdk/e2ee/"
# Like LAYERS, below E2EE. Imports of types may go in any direction.
E2EE_PARTS = [
    "core/",
    "base/",
    "legacy/records.js",
    "identity/",
    "groups/",
    "files/",
    "search/",
    "messages/",
    "sharing/",
    "engine.js",
    "martlet-mls.js",
    "push-reader.js",
    "types.d.ts",
]
E2EE_IO = ("base/", "martlet-mls.js", "push-reader.js")
PIN_OWNER = "identity/trust.js"

COMMENT = re.compile(r"^[ \t]*//[^\n]*|/\*\*.*?\*/", re.MULTILINE | re.DOTALL)
IMPORT = re.compile(
    r"""(?:\b(?:import|export)\s[^;"'`]*?\bfrom\s*|\bimport\s*\(\s*|^import\s*)["']([^"'\n]+)["']""", re.MULTILINE
)
IMPURE = re.compile(
    r"\b(?:await|async|setTimeout|setInterval|fetch|Date|Math\.random|console\.\w+)\b"
    r"|(?<![\w.])(?:globalThis|window|document|navigator|location|history|performance|crypto|\w+Storage)\.\w"
)
CUTTING = re.compile(r"\bmaxlength\b", re.IGNORECASE)
DISPATCH = re.compile(r"\.dispatch\(")
# A method may be called `fetch`, so its definition and its calls do not count.
AMBIENT = re.compile(
    r"(?:(?<![\w.#])|(?<=globalThis\.)|(?<=window\.)|(?<=self\.))"
    r"(?:Date\b(?!\.(?:parse|UTC))|performance\.now|(?:set|clear)(?:Timeout|Interval)|AbortSignal\.timeout|Math\.random"
    r"|fetch\b(?!\([^()]*\) \{)|WebSocket|XMLHttpRequest|indexedDB|(?:local|session)Storage|caches\.\w)"
    r"""|["']node:"""
)
# The modules that wrap those.
AMBIENT_MODULES = {"sdk/basics/clock.js", "sdk/storage/database.js", "sdk/storage/file-system.js"}
CONSTANT = r"(?:\{\s*\}|\(\{\}\)|\[\]|undefined|void 0|null|false|true|0|\"\")"
SWALLOWED = re.compile(
    rf"\.catch\(\s*(?:async )?\(?\w*\)? =>\s*{CONSTANT}\s*\)|\.then\([^;]*?,\s*\(\w*\) => (?:\{{\}}|undefined)\)"
    r"|\bcatch (?:\(\w+\) )?\{\s*\}"
)
# Only base/ has no log. Waiting for one named promise is fine, because its owner gets the error.
UNLOGGED = re.compile(r"\.catch\(\s*(?:async )?\((?:_\w*)?\) =>|\bcatch \{(?! /\*)|\ballSettled\((?!\[[\w.#]+\]\))")
PIN_ACCESS = re.compile(r"""["'`]pin (?:["'`]|\$\{)|\bnextPin\b""")
# It reads an earlier release's pins once, for the verifications in them.
PIN_UPGRADE = ("legacy/records.js", 'vault.list("pin "')


class Import(NamedTuple):
    target: str
    # False if only the type checker follows it.
    runs: bool


def imports_of(path: str, source: str) -> list[Import]:
    running = set() if path.endswith(".d.ts") else set(IMPORT.findall(COMMENT.sub("", source)))
    found = []
    for name in dict.fromkeys(IMPORT.findall(source)):
        if not name.startswith("node:"):
            relative = posixpath.normpath(posixpath.join(posixpath.dirname(path), name))
            found.append(Import(PACKAGES.get(name, relative), name in running))
    return found


def layer_of(path: str) -> int:
    prefixes = [prefix for prefix in LAYERS if path.startswith(prefix)]
    return LAYERS.index(max(prefixes, key=len)) if prefixes else len(LAYERS)


def feature_of(path: str) -> str | None:
    return path.split("/")[2] if path.startswith("app/features/") else None


def import_problem(path: str, each: Import, files: dict[str, str]) -> str | None:
    target = each.target
    if target not in files:
        return "which does not exist in Sources/Web"
    if layer_of(target) > layer_of(path):
        return "which is in a higher layer"
    feature = feature_of(target)
    if feature not in (None, feature_of(path)) and target not in [f"app/features/{feature}/{n}" for n in ENTRY_POINTS]:
        return f"which is internal to its feature; export it from {' or '.join(ENTRY_POINTS)}"
    # The service worker is a bundle of its own, and cannot load /martlet.js.
    is_page = path.startswith("app/") and path not in WORKER_FILES
    is_shared = target == PACKAGES["martlet"] or target.startswith(SHARED)
    if is_page and each.runs and target.startswith(("mls/", "sdk/")) and not is_shared:
        return 'which is internal to the SDK; import from "martlet"'
    return None


def cycle_in(graph: dict[str, set[str]]) -> list[str]:
    try:
        graphlib.TopologicalSorter(graph).prepare()
    except graphlib.CycleError as error:
        return ["import cycle: " + " -> ".join(reversed(error.args[1]))]
    return []


def impurities(files: dict[str, str], graph: dict[str, set[str]]) -> list[str]:
    """The state's modules, and all that they import, use no I/O, clock or randomness."""
    pure = sorted(path for path in files if path.startswith("app/state/"))
    for path in pure:
        pure += sorted(graph.get(path, set()) - set(pure))
    problems = [f"{path} is imported by app/state" for path in pure if path in PACKAGES.values()]
    for path in pure:
        if path.endswith(".js") and (found := IMPURE.search(COMMENT.sub("", files.get(path, "")))):
            problems.append(f"{path} must be pure, but uses {found[0]}")
    return problems


def part_of(path: str) -> int | None:
    parts = [part for part in E2EE_PARTS if path.startswith(E2EE + part)]
    return E2EE_PARTS.index(max(parts, key=len)) if parts else None


def encryption_import_problem(path: str, each: Import) -> str | None:
    own, other = part_of(path), part_of(each.target)
    if not each.runs or own is None:
        return None
    if path.startswith(E2EE + "core/") and other != own:
        return "which is outside the core"
    if other is not None and other > own:
        return f"which comes later in the order of {E2EE}"
    if each.target in AMBIENT_MODULES and not path.removeprefix(E2EE).startswith(E2EE_IO):
        return "which only base/ and the entry files may use; use the host's clock or the vault"
    return None


def encryption_problems(path: str, source: str) -> list[str]:
    """The rules for the code of one file below E2EE."""
    if part_of(path) is None:
        return [f"{path} belongs to no folder of {E2EE}"]
    if not path.endswith(".js"):
        return []
    name, code = path.removeprefix(E2EE), COMMENT.sub("", source)
    if name == PIN_UPGRADE[0]:
        code = code.replace(PIN_UPGRADE[1], "", 1)
    problems = []
    if name.startswith("core/"):
        if found := IMPURE.search(code) or AMBIENT.search(code) or re.search(r"\bPromise\b|\.then\(", code):
            problems.append(f"{path} must be pure, but uses {found[0]}")
    elif not name.startswith(E2EE_IO) and (found := AMBIENT.search(code)):
        problems.append(f"{path} uses {found[0]}; use the host's clock or requests, or the vault")
    if found := SWALLOWED.search(code) or (None if name.startswith("base/") else UNLOGGED.search(code)):
        problems.append(f"{path} swallows an error with `{found[0]}`; use log.failed, unlessRefused or invalid")
    if name not in (PIN_OWNER, "core/pins.js") and (found := PIN_ACCESS.search(code)):
        problems.append(f"{path} uses {found[0]}, but only {PIN_OWNER} may read or change pins")
    return problems


def check(files: dict[str, str]) -> list[str]:
    """`files` maps paths below Sources/Web to their text."""
    problems = []
    graph: dict[str, set[str]] = {}
    features: dict[str, set[str]] = {}
    for path, source in files.items():
        if layer_of(path) == len(LAYERS) or (LAYERS[layer_of(path)] == "app/" and path not in ROOT_FILES):
            problems.append(f"{path} belongs to no layer or feature")
        imports = imports_of(path, source)
        graph[path] = {each.target for each in imports if each.runs}
        for each in imports:
            if problem := import_problem(path, each, files) or encryption_import_problem(path, each):
                problems.append(f"{path} imports {each.target}, {problem}")
            if (own := feature_of(path)) and (other := feature_of(each.target)) and own != other:
                features.setdefault(own, set()).add(other)
        if path.startswith("app/") and not path.endswith("actions.js") and DISPATCH.search(source):
            problems.append(f"{path} changes the state; only a feature's actions.js may dispatch")
        if path.startswith(("app/", "console/")) and CUTTING.search(COMMENT.sub("", source)):
            problems.append(f"{path} uses maxlength, which cuts a pasted text silently; use Field or limitedField")
        if path.startswith(E2EE):
            problems += encryption_problems(path, source)
    return problems + cycle_in(graph) + cycle_in(features) + impurities(files, graph)


def main() -> None:
    paths = sorted([*SOURCES.rglob("[!.#]*.js"), *SOURCES.rglob("[!.#]*.ts")])
    problems = check({path.relative_to(SOURCES).as_posix(): path.read_text() for path in paths})
    if problems:
        sys.exit("\n".join(f"Sources/Web: {problem}" for problem in problems))
    print(f"{len(paths)} modules in Sources/Web keep to their layers")


if __name__ == "__main__":
    main()
