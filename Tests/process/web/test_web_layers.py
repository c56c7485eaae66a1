"""Each rule of tools/linting/web_layers.py catches a violation."""

import runpy

import pytest

from javascript import ROOT

check = runpy.run_path(str(ROOT / "tools" / "linting" / "web_layers.py"))["check"]

VALID = {
    "mls/mls.js": "",
    "sdk/martlet.js": 'import "../mls/mls.js";',
    "sdk/ids.js": "",
    "app/lib/text.js": "",
    "app/state/timeline.js": 'import { plain } from "../lib/text.js";',
    "app/features/a/index.js": 'export { A } from "./view.js";',
    "app/features/a/view.js": 'import { connect } from "martlet";',
    "app/features/a/actions.js": "session.dispatch(reducer);",
    "app/features/b/index.js": "",
    "app/features/b/view.js": 'import {\n  A,\n} from "../a/index.js";',
    "app/app.js": 'import("./features/a/index.js");',
}


def test_a_valid_tree_passes():
    assert check(VALID) == []


@pytest.mark.parametrize(
    ("path", "source", "problem"),
    [
        ("mls/tree.js", 'import { id } from "../sdk/ids.js";', "higher layer"),
        ("sdk/ids.js", '/** @import { T } from "../app/lib/text.js" */', "higher layer"),
        ("app/ui/menu.js", 'const screens = await import("../features/a/index.js");', "higher layer"),
        ("app/features/b/view.js", 'import { A } from "../a/view.js";', "internal to its feature"),
        ("app/app.js", 'import { id } from "../sdk/ids.js";', "internal to the SDK"),
        ("app/app.js", 'import "./gone.js";', "does not exist"),
        ("app/features/a/view.js", 'import * as a from "./index.js";', "import cycle: app/features/a/"),
        ("app/features/a/view.js", 'import { B } from "../b/index.js";', "import cycle"),
        ("app/features/a/view.js", "session.dispatch(reducer);", "may dispatch"),
        ("app/lib/text.js", "export const now = () => Date.now();", "must be pure"),
        ("app/state/timeline.js", 'localStorage.getItem("view");', "must be pure"),
        ("app/loose.js", "", "no layer"),
    ],
)
def test_a_violation_is_reported(path, source, problem):
    [found] = check(VALID | {path: f"// A comment about fetch.\n/** Another about a Date. */\n{source}"})
    assert problem in found
