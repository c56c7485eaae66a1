"""The bundled martlet.js passes a type check, and its types catch a user's mistake."""

import json
import subprocess

from javascript import bundle, deno

GOOD = """
chat.on("message", (m) => { const name: string = m.sender.name; console.log(name, m.text, m.seq + 1); });
const sent = await chat.send("bob", "hello", { mentions: ["bob"] });
console.log(sent.seq + 1);
for (const row of await chat.conversations()) console.log(row.title.length);
"""


def test_the_types_accept_a_program_and_reject_a_misspelled_event(tmp_path):
    options = {"checkJs": True, "noImplicitAny": False, "lib": ["dom", "dom.iterable", "esnext", "deno.ns"]}
    (tmp_path / "deno.json").write_text(json.dumps({"compilerOptions": options}))
    head = f'import {{ connect }} from "{bundle().as_uri()}";\nconst chat = await connect({{ name: "Ann" }});\n'
    (tmp_path / "good.ts").write_text(head + GOOD)
    (tmp_path / "bad.ts").write_text(head + 'chat.on("mesage", () => {});\n')

    def check(*files):
        command = deno("check", "--quiet", "--config", "deno.json", *files)
        environment = {"NO_COLOR": "1", "DENO_NO_UPDATE_CHECK": "1", "HOME": str(tmp_path)}
        return subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True)

    good, bad = check(bundle(), "good.ts"), check("bad.ts")
    assert good.returncode == 0, good.stderr[-3000:]
    assert bad.returncode != 0 and "mesage" in bad.stderr, bad.stderr
