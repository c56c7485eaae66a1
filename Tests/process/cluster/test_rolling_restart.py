"""`tools/rolling-restart` checks the members again before it reports success (rule B7)."""

import http.server
import json
import subprocess
import threading

import pytest

from cluster import ROOT


def member(number, state="up", **more):
    return {"gossip": "alive", "name": f"node{number}", "node_id": f"id-{number}", "state": state, **more}


ASIDE = {"set_aside": {"serves_clients": True}}


@pytest.mark.parametrize(("before", "after", "joined"), [
    ([member(1), member(2, **ASIDE)], [member(1), member(2), member(3, "left")], None),
    ([member(1), member(22)], [member(1), member(2, **ASIDE), member(3, "joining"), member(22)], "node2, node3"),
])
def test_a_node_that_joined_meanwhile_is_named(tmp_path, before, after, joined):
    restarted = tmp_path / "restarted"

    class AdminPort(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            members = after if restarted.exists() else before
            view = {"members": members, "moves": [], "unavailable": 0, "under_replicated": 0}
            self.send_response(200)
            self.end_headers()
            self.wfile.write(json.dumps(view, sort_keys=True, separators=(",", ":")).encode())

    with http.server.HTTPServer(("127.0.0.1", 0), AdminPort) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}"
        result = subprocess.run(
            [ROOT / "tools" / "rolling-restart", "--command", f"touch '{restarted}'", url],
            capture_output=True, text=True, check=False)
        server.shutdown()
    assert result.returncode == (1 if joined else 0), result.stderr
    assert ("were restarted" in result.stdout) == (joined is None)
    assert joined is None or result.stderr.endswith(f"joined meanwhile: {joined}\n")
