"""A pytest plugin with the fixtures `stage` (pages of the web chat) and `js` (martlet.js clients in Node).

A marker with the fixture's name sets its options. For both, `on` names the fixture that provides the cluster, which is
`module_cluster` by default.
"""

import contextlib

import pytest

from encrypted_clients import Clients, urls
from javascript import Program
from page_users import Stage

CLOSE_CLIENTS = "(intercept(), Object.values(globalThis).forEach((value) => value?.got && value.close()))"


def options_of(request, name):
    marker = request.node.get_closest_marker(name)
    return {"on": "module_cluster"} | (marker.kwargs if marker else {})


# These two are synchronous, because an asynchronous fixture cannot request another one by name.
@pytest.fixture
def stage_cluster(request):
    return request.getfixturevalue(options_of(request, "stage")["on"])


@pytest.fixture
def js_cluster(request):
    return request.getfixturevalue(options_of(request, "js")["on"])


@pytest.fixture
async def stage(request, stage_cluster, browser):
    """A `Stage`, with the marker's other options. The test fails if one of its pages had a script error."""
    options = options_of(request, "stage")
    del options["on"]
    stage = Stage(stage_cluster, browser, **options)
    yield stage
    await stage.close()


@pytest.fixture(scope="module")
async def shared_program():
    """`await shared_program()` returns the file's Node process, which starts when it is first needed."""
    started = []
    async with contextlib.AsyncExitStack() as stack:

        async def get():
            if not started:
                started.append(await stack.enter_async_context(Program()))
            return started[0]

        yield get


@pytest.fixture
async def js(request, js_cluster, shared_program, tmp_path):
    """`Clients`, or the subclass `kind`, after `script` has run.

    With `shared=True`, the tests of a file use one process. That is faster, but they see each other's global variables.
    """
    options = options_of(request, "js")
    async with contextlib.AsyncExitStack() as stack:
        if options.get("shared"):
            program = await shared_program()
            stack.push_async_callback(program.run, CLOSE_CLIENTS)
        else:
            program = await stack.enter_async_context(Program())
        clients = await options.get("kind", Clients)(program, urls(js_cluster), tmp_path).start()
        if script := options.get("script"):
            await clients.run(script)
        yield clients
