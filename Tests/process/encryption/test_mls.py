"""Runs the suites in Tests/mls under Deno, Node, Chromium, Firefox and WebKit."""

import asyncio
import contextlib
import http.server
import json
import os
import pathlib
import queue
import shutil
import signal
import subprocess
import threading

import pytest

import webkit
from mls_partners import DENO, ROOT

VECTORS = pathlib.Path(os.environ.get("MLS_VECTORS", ROOT.parent / "shared" / "vectors" / "mls"))
SUITES = ["vectors", "rules", "keys", "groups", "properties"]
PAGE = """<!doctype html><script type="module">
const report = await import("/Tests/mls/suites.js")
  .then(({ runSuite }) => runSuite("%s", async (name) => (await fetch(`/vectors/${name}`)).json()))
  .catch((error) => ({ passed: 0, failures: [String(error)] }));
await fetch("/report", { method: "POST", body: JSON.stringify(report) });
</script>"""


@pytest.fixture(params=SUITES)
def suite(request):
    if request.param == "vectors" and not VECTORS.is_dir():
        pytest.skip(f"{VECTORS} does not exist; set MLS_VECTORS to test-vectors of mlswg/mls-implementations")
    return request.param


def run_script(runtime, suite):
    result = subprocess.run([*runtime, ROOT / "Tests/mls/run.js", suite, VECTORS], capture_output=True, text=True)
    assert result.returncode == 0, result.stderr
    assert int(result.stdout.split()[0]) > 0


@contextlib.contextmanager
def suite_page(suite):
    """Serves the sources. Yields the address of a page that runs the suite, and a queue that gets its report."""
    reports = queue.Queue()
    folders = {"/vectors": VECTORS} | {f"/{name}": ROOT / name for name in ("Tests/mls", "Sources/Web/mls")}

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            folder, _, name = self.path.rpartition("/")
            if self.path == "/":
                self.respond("text/html", (PAGE % suite).encode())
            elif folder in folders and (folders[folder] / name).is_file():
                self.respond("text/javascript", (folders[folder] / name).read_bytes())
            else:
                self.send_error(404)

        def do_POST(self):
            report = json.loads(self.rfile.read(int(self.headers["content-length"])))
            self.respond("text/plain", b"")
            reports.put(report)

        def respond(self, content_type, body):
            self.send_response(200)
            self.send_header("content-type", f"{content_type}; charset=utf-8")
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/", reports
        finally:
            server.shutdown()


def run_page(browser_command, suite):
    with suite_page(suite) as (address, reports):
        process = subprocess.Popen([*browser_command, address], start_new_session=True)
        try:
            check_report(reports.get(timeout=120))
        finally:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()


def check_report(report):
    assert not report["failures"], "\n".join(report["failures"])
    assert report["passed"] > 0


def test_deno(suite):
    run_script(DENO, suite)


@pytest.mark.slow
def test_node(suite):
    node = shutil.which("node")
    version = subprocess.check_output([node, "--version"], text=True) if node else "v0.0"
    if [int(part) for part in version[1:].split(".")[:2]] < [20, 19]:
        pytest.skip("needs Node 20.19 or later")
    run_script([node], suite)


@pytest.mark.slow
@pytest.mark.browser
def test_chromium(suite, tmp_path):
    options = ["--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage"]
    options += ["--remote-debugging-port=0", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]
    run_page(["chromium", *options, f"--user-data-dir={tmp_path}"], suite)


@pytest.mark.slow
@pytest.mark.packages("firefox-esr")
def test_firefox(suite, tmp_path):
    (tmp_path / "user.js").write_text('user_pref("network.dns.disabled", true);')
    run_page(["firefox-esr", "--headless", "--no-remote", "--profile", tmp_path], suite)


@pytest.mark.packages(*webkit.PACKAGES)
@pytest.mark.parametrize(
    "suite",
    ["keys", *(pytest.param(name, marks=pytest.mark.slow) for name in ("vectors", "groups", "properties"))],
    indirect=True,
)
async def test_webkit(suite, tmp_path):
    """Without `rules`, whose invalid Ed25519 keys make libgcrypt abort WebKitGTK's web process."""
    with suite_page(suite) as (address, reports):
        async with webkit.webkit(tmp_path) as page:
            await page.go(address)
            check_report(await asyncio.to_thread(reports.get, timeout=120))
