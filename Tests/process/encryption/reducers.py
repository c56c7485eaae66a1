"""Records what the JavaScript reducer computes during a test, and requires the same results of the Swift reducer."""

import asyncio
import json
import pathlib
import shutil
import subprocess
import tempfile
import urllib.parse

from swift_device import KIT

RECORDER = pathlib.Path(__file__).resolve().with_name("reducer-recorder.mjs")
REDUCER = "sdk/e2ee/core/group-state.js"
SIGNATURE = "export function reduce(state, self, event) {"
RECORDING = f"""{SIGNATURE}
  const result = unrecorded(state, self, event);
  globalThis.recordReduction({{ state, me: self, event, result }});
  return result;
}}
function unrecorded(state, self, event) {{"""


class Recording:
    """Bundle the `instrumented` sources, run Node with `node_option`, and then `compare`."""

    def __enter__(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="martlet-reducers-"))
        self.calls = self.folder / "calls.jsonl"
        self.calls.touch()
        self.node_option = f"--import={RECORDER.as_uri()}?{urllib.parse.urlencode({'file': self.calls})}"
        return self

    def __exit__(self, *_):
        shutil.rmtree(self.folder)

    def instrumented(self, sources):
        """A copy of the SDK's sources whose reducer reports its calls."""
        for name in ("sdk", "mls"):
            shutil.copytree(sources / name, self.folder / name)
        text = (sources / REDUCER).read_text()
        assert text.count(SIGNATURE) == 1, f"{REDUCER} has changed; update SIGNATURE in reducers.py"
        (self.folder / REDUCER).write_text(text.replace(SIGNATURE, RECORDING))
        return self.folder

    @property
    def is_empty(self):
        return self.calls.stat().st_size == 0

    async def compare(self):
        assert not self.is_empty, "no call of the JavaScript reducer was recorded"
        with self.calls.open("rb") as calls:
            process = await asyncio.create_subprocess_exec(KIT, "replay", stdin=calls, stdout=subprocess.PIPE)
            output, _ = await process.communicate()
            calls.seek(0)
            count = sum(1 for _ in calls)
        assert process.returncode == 0, f"the replay exited with status {process.returncode}"
        *differences, last = output.decode().removesuffix("\n").split("\n")
        assert not differences, f"the reducers differ in {len(differences)} of {count} calls: {differences[0][:8000]}"
        events = json.loads(last)
        assert sum(events.values()) == count, events
        print(f"The reducers agree on {count} calls: {events}")
