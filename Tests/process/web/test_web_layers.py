"""Each rule of tools/linting/web_layers.py catches a violation."""

import runpy

import pytest

from javascript import ROOT

check = runpy.run_path(str(ROOT / "tools" / "linting" / "web_layers.py"))["check"]

VALID = {
    "mls/mls.js": "",
    "sdk/martlet.js": 'import "../mls/mls.js";',
    "sdk/basics/ids.js": "",
    "sdk/basics/clock.js": "",
    "sdk/e2ee/core/pins.js": "export function nextPin() {}",
    "sdk/e2ee/base/clock.js": (
        'import "../../basics/clock.js";\nsetTimeout(work, Date.now());\nget().catch(() => get());'
    ),
    "sdk/e2ee/legacy/records.js": 'import "../core/pins.js";\nvault.list("pin ", 10);',
    "sdk/e2ee/identity/trust.js": 'import { nextPin } from "../core/pins.js";\nvault.get(["pin " + user]);',
    "sdk/e2ee/groups/session.js": '/** @import { E } from "../engine.js" */\nsave().catch(log.failed("pin changed"));',
    "sdk/e2ee/messages/keyring.js": "async fetch(ids) {\n  await Promise.allSettled([this.#setUp]);\n  a.fetch(ids);",
    "sdk/e2ee/engine.js": "",
    "sdk/e2ee/push-reader.js": "await fetch(url);",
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
        ("mls/tree.js", 'import { id } from "../sdk/basics/ids.js";', "higher layer"),
        ("sdk/basics/ids.js", '/** @import { T } from "../../app/lib/text.js" */', "higher layer"),
        ("app/ui/menu.js", 'const screens = await import("../features/a/index.js");', "higher layer"),
        ("app/features/b/view.js", 'import { A } from "../a/view.js";', "internal to its feature"),
        ("app/app.js", 'import { id } from "../sdk/basics/ids.js";', "internal to the SDK"),
        ("app/app.js", 'import "./gone.js";', "does not exist"),
        ("app/features/a/view.js", 'import * as a from "./index.js";', "import cycle: app/features/a/"),
        ("app/features/a/view.js", 'import { B } from "../b/index.js";', "import cycle"),
        ("app/features/a/view.js", "session.dispatch(reducer);", "may dispatch"),
        ("app/lib/text.js", "export const now = () => Date.now();", "must be pure"),
        ("app/state/timeline.js", 'localStorage.getItem("view");', "must be pure"),
        ("app/loose.js", "", "no layer"),
        ("app/features/a/view.js", "html`<input maxlength=${9} />`;", "cuts a pasted text"),
        ("console/people.js", 'el("input", { maxLength: 9 });', "cuts a pasted text"),
        ("sdk/e2ee/loose.js", "", "no folder"),
        ("sdk/e2ee/other/new.js", "", "no folder"),
        ("sdk/e2ee/groups/new.js", 'import "../messages/keyring.js";', "comes later"),
        ("sdk/e2ee/base/new.js", 'import "../legacy/records.js";', "comes later"),
        ("sdk/e2ee/core/new.js", 'import "../base/clock.js";', "outside the core"),
        ("sdk/e2ee/core/new.js", 'import "../../basics/ids.js";', "outside the core"),
        ("sdk/e2ee/core/new.js", "export async function decide() {}", "must be pure"),
        ("sdk/e2ee/core/new.js", "crypto.getRandomValues(bytes);", "must be pure"),
        ("sdk/e2ee/core/new.js", "work.then(decide);", "must be pure"),
        ("sdk/e2ee/groups/new.js", 'import { backoff } from "../../basics/clock.js";', "only base/"),
        ("sdk/e2ee/groups/new.js", "const now = Date.now();", "uses Date"),
        ("sdk/e2ee/groups/new.js", "globalThis.setTimeout(work);", "uses setTimeout"),
        ("sdk/e2ee/engine.js", "Math.random();", "uses Math.random"),
        ("sdk/e2ee/files/new.js", "await fetch(url);", "uses fetch"),
        ("sdk/e2ee/search/new.js", 'indexedDB.open("index");', "uses indexedDB"),
        ("sdk/e2ee/base/new.js", "work().catch(() => {});", "swallows"),
        ("sdk/e2ee/base/new.js", "work().catch((error) => undefined);", "swallows"),
        ("sdk/e2ee/base/new.js", "work().then(use, () => {});", "swallows"),
        ("sdk/e2ee/base/new.js", "try { work(); } catch (error) {}", "swallows"),
        ("sdk/e2ee/groups/new.js", "work().catch(() => isDone = false);", "swallows"),
        ("sdk/e2ee/groups/new.js", "try { work(); } catch { return; }", "swallows"),
        ("sdk/e2ee/groups/new.js", "await Promise.allSettled([one(), other()]);", "swallows"),
        ("sdk/e2ee/groups/new.js", 'import { nextPin } from "../core/pins.js";', "change pins"),
        ("sdk/e2ee/identity/new.js", "vault.get([`pin ${user}`]);", "change pins"),
        ("sdk/e2ee/legacy/records.js", 'vault.write([["pin " + user, pin]]);', "change pins"),
    ],
)
def test_a_violation_is_reported(path, source, problem):
    [found] = check(VALID | {path: f"// A comment about fetch.\n/** Another about a Date. */\n{source}"})
    assert problem in found
