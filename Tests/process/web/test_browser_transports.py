"""A page of another origin uses the API with the browser's own WebSocket, EventSource and fetch, and no library."""

import json

from bad_line import BadLine
from checks import poll

PAGE = """
const frames = { socket: [], stream: [] }, closeCodes = [];
const ofType = (source, type) => frames[source].filter((frame) => frame.type === type);
const openSocket = (url) => Object.assign(new WebSocket(url), {
  onmessage: ({ data }) => frames.socket.push(JSON.parse(data)),
  onclose: ({ code }) => closeCodes.push(code),
});
const openStream = (url) => Object.assign(new EventSource(url), {
  onmessage: ({ data }) => frames.stream.push(JSON.parse(data)),
});
"""


async def until(page, script):
    await poll(script, 30, lambda: page.run(script))


async def test_a_page_without_a_library(shared_cluster, browser, unique):
    ann, bob, port = unique("ann"), unique("bob"), shared_cluster.client_port(1)
    anns, bobs = shared_cluster.token(ann), shared_cluster.token(bob)
    socket_url = f"ws://127.0.0.1:{port}/v1/ws?device=web&access_token="
    texts = [f"From a page, {number} 🐦" for number in range(6)]
    page = await browser.page(PAGE)

    async def send(texts):
        for text in texts:
            frame = {"type": "send", "ref": text, "recipient_type": "user", "recipient_id": bob, "content": text}
            frame |= {"client_message_id": text.split()[-2], "message_type": "text"}
            await page.run(f"socket.send({json.dumps(json.dumps(frame))})")

    async with BadLine(port) as line:
        await page.run(f"void openStream('{line.origin}/v1/events?device=web&access_token={bobs}')")
        await page.run(f"void (window.socket = openSocket('{socket_url}{anns}'))")
        await until(page, "ofType('socket', 'sync_done').length && ofType('stream', 'sync_done').length")
        await send(texts[:3])
        await until(page, "ofType('stream', 'message').length === 3 && frames.stream.at(-1).type === 'cursor'")

        # Nothing is acknowledged yet, so only the browser's Last-Event-ID keeps the first three from being repeated.
        line.cut()
        await send(texts[3:])
        await until(page, "ofType('socket', 'sent').length === 6")
        line.restore()
        await until(page, "ofType('stream', 'message').at(-1).seq === 6")
    messages = await page.run("ofType('stream', 'message')")
    assert [message["content"] for message in messages] == texts

    # The headers make the browser send a preflight request.
    headers = {"authorization": "Bearer " + bobs, "content-type": "application/json"}
    request = json.dumps({"method": "POST", "headers": headers, "body": json.dumps({"status": "delivered"})})
    url = f"http://127.0.0.1:{port}/v1/messages/{messages[-1]['message_id']}/status"
    assert await page.run(f"fetch('{url}', {request}).then((response) => response.ok)")
    await until(page, "ofType('socket', 'status').some(({ status, seq }) => status === 'delivered' && seq === 6)")

    for count, token in enumerate([anns, "invalid"], 1):
        await page.run(f"void openSocket('{socket_url}{token}')")
        await until(page, f"closeCodes.length === {count}")
    assert await page.run("closeCodes") == [4001, 1006], "a replaced connection, and a refusal before the upgrade"
