"""Browser tabs agree on what is still in the outbox, however their reads and writes interleave."""

import pytest

from encrypted_clients import browser_clients

pytestmark = pytest.mark.cluster(config={"encryption.default": True})

# `pause(name)` holds back the tab's sends, or the end of its next write or of its read of the outbox, until `resume()`.
PAUSES = """(() => {
  let paused;
  globalThis.held = [];
  globalThis.pause = (name) => void (paused = name);
  globalThis.resume = () => (paused = undefined, held.splice(0).forEach((work) => work()));
  const { send } = WebSocket.prototype, { getAll, put } = IDBObjectStore.prototype;
  const hold = (transaction) => Object.defineProperty(transaction, "oncomplete", {
    set: (handler) => transaction.addEventListener("complete", () => held.push(handler)),
  });
  WebSocket.prototype.send = function (text) {
    if (paused === "sends" && JSON.parse(text).type === "send") held.push(() => send.call(this, text));
    else send.call(this, text);
  };
  IDBObjectStore.prototype.getAll = function (range) {
    // The actions are read after the messages.
    if (paused === "read" && range?.lower === "act ") hold(this.transaction);
    return getAll.call(this, range);
  };
  IDBObjectStore.prototype.put = function (value, key) {
    if (paused === "write" && key.startsWith("out ")) hold(this.transaction);
    return put.call(this, value, key);
  };
  globalThis.storedOutbox = () => new Promise((resolve) => {
    indexedDB.open("ann").onsuccess = ({ target: { result: database } }) => {
      database.transaction("martlet").objectStore("martlet").getAllKeys().onsuccess = ({ target }) => {
        database.close();
        resolve(target.result.filter((key) => /^(out|act) /.test(key)));
      };
    };
  });
})()"""
IS_EMPTY = "ann.outgoing().length + ann.actions().length === 0"


@pytest.fixture
async def tabs(module_cluster, browser):
    """The tab that holds Ann's connection, and another that has not connected yet. She has sent Bob one message."""
    leader = await browser_clients(browser, module_cluster)
    follower = await browser_clients(browser, module_cluster, leader.runtime.context)
    for tab in (leader, follower):
        await tab.run(PAUSES)
    _, bob = await leader.sign_up("ann", "bob")
    await leader.run(f"ann.encrypt('{bob}').then(() => ann.send('{bob}', 'first')).then(() => 0)")
    for tab in (leader, follower):
        await tab.run(f"void (globalThis.bobID = '{bob}')")
    yield leader, follower
    await browser.call("Target.disposeBrowserContext", browserContextId=leader.runtime.context)


async def test_a_tab_starts_while_the_leader_empties_the_outbox(tabs):
    leader, follower = tabs
    await leader.run("""ann.history(bobID).then(([first]) => {
      pause("sends");
      globalThis.edit = (text) => ann.queue("edit", first, text).then(() => 0);
      globalThis.done = Promise.all([ann.send(bobID, "second"), edit("outdated")]).then(() => 0);
      // It waits behind the edit.
      ann.send(bobID, "discarded", { client_message_id: "third" }).catch(() => {});
    })""")
    await leader.until("storedOutbox().then((keys) => keys.length === 3 && held.length === 1)")
    await follower.run(f"pause('read'), void (globalThis.opening = open('ann', {follower.options('ann')}))")
    await follower.until("held.length === 1")
    assert await leader.run("ann.discard('third')")
    await leader.run("resume(), done.then(() => edit('edited'))")
    await follower.run("resume(), opening")
    await follower.until(IS_EMPTY, 10)
    assert await leader.run("texts(bob, ann.user_id)") == ["edited", "second"]


async def test_a_late_write_leaves_nothing_in_the_store(tabs):
    leader, follower = tabs
    await follower.open("ann")
    await follower.run("""ann.history(bobID).then(async ([first]) => {
      pause("write");
      // The writes of the later two wait for that of the first.
      await Promise.all([ann.send(bobID, "second"), ann.send(bobID, "third"), ann.queue("edit", first, "edited")]);
    })""")
    await leader.until("storedOutbox().then((keys) => keys.length === 0)")
    await follower.until("held.length === 1")
    # This message's record follows the late ones, and stays while it is held back. Both tabs hold it back, because the
    # follower takes the connection over if the leader is slow to answer it.
    await leader.run("pause('sends')")
    await follower.run("resume(), pause('sends')")
    await follower.run("void ann.send(bobID, 'last', { client_message_id: 'last' }).catch(() => {})")
    await follower.until("storedOutbox().then((keys) => keys.some((key) => key.endsWith('last')))")
    assert len(await follower.run("storedOutbox()")) == 1
