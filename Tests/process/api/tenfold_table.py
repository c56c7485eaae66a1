"""A row for every route and command. A row names the OpenAPI operations, admin routes and commands that it covers.

Rows run in this order on the worlds of tenfold_world.py, so those that destroy shared data come last.
"""

import asyncio
import dataclasses
import pathlib
from collections.abc import Callable

from checks import poll
from client import Client
from cluster import martlet
from tenfold_world import CROWD_MESSAGES, PAGE, STAR, key

# Expectations, as the most rows that an operation may take for each item that the larger world adds.
# Reading everything takes at least one. FLAT leaves the rest to the node's own timers.
FLAT = 0.5
# One scan of an index, which stops at a fixed number of keys.
SCAN = 1.5
# Anything quadratic takes more than this.
LINEAR = 100


@dataclasses.dataclass
class Row:
    title: str
    covers: str
    growth: float
    # Takes the world. Returns a request, a list of requests, or a coroutine.
    run: Callable
    # The list in the response that must be a full page.
    full: str | None = None
    given: Callable | None = None
    # What the operation leaves behind: "writes" that are postponed, or "work" for the background.
    leaves: str | None = None


def page(covers, field, run, growth=FLAT, title=""):
    return Row(f"{covers} {title}".strip(), covers, growth, run, full=field)


def read(covers, growth, run, title=""):
    return Row(f"{covers.split(',')[0]} {title}".strip(), covers, growth, run)


def command(line, growth=FLAT, covers=None):
    name = "martlet " + " ".join(line.split()[:2])
    return Row("martlet " + line, covers or name, growth, lambda w: w.run(line.format(w=w)))


def change(title, covers, growth, run, given=None, leaves="writes"):
    return Row(title, covers, growth, run, given=given, leaves=leaves)


async def connect(w, device="tablet", cursor=None):
    async with Client(w.cluster, "ann", 1, device, cursor) as client:
        w.cursor = (await client.sync_done())["cursor"]


async def verify(w):
    url, token = f"http://127.0.0.1:{w.cluster.client_port(1)}", w.ann.session["token"]
    result = await asyncio.to_thread(martlet, "verify", "--url", url, "--conversation", w.history, "--token", token)
    assert result.returncode == 0, result


async def find_targets(w):
    w.report = (await w.admin("GET /reports?limit=1"))["reports"][0]["report_id"]
    w.code = (await w.cat.createInvite(w.club))["code"]


async def manage_bot(w):
    await w.run("bot create Helper", "bot list", "bot token Helper")
    await w.commands.run("bot", "set", "Helper", "--url", "")
    await w.run("bot revoke Helper")


async def erase_silent_members(w):
    first, second, third, fourth = w.silent
    await w.admin(f"DELETE /users/{first.id}")
    await w.run(f"user erase {second.id}")
    await w.backend.deleteUser(third.id)
    await fourth.deleteMe()

    async def have_left():
        return len((await w.bob.listMembers(w.history))["members"]) == 2

    await poll("the erased members have left", 60, have_left, every=0.5)


async def expire(w, group, count):
    goal = await w.total("messages_erased_total") + count
    await w.admin(f"PATCH /groups/{group}", retention_ms=1_000)

    async def are_erased():
        return await w.total("messages_erased_total") >= goal

    await poll(f"{count} messages are erased", 120, are_erased)


def person(name, **more):
    return [{"name": name, "username": name.lower(), "email": f"{name}@example.org", **more}]


CLIENT_LISTS = [
    page("listConversations", "conversations", lambda w: w.ann.listConversations(limit=PAGE)),
    read("getConversation", FLAT, lambda w: w.ann.getConversation(w.history)),
    page("listMessages", "messages", lambda w: w.ann.listMessages(w.history, limit=PAGE)),
    page("listMessages", "messages", lambda w: w.ann.listMessages(w.history, limit=PAGE, around=w.middle),
         title="around one"),
    page("listAttachments", "messages", lambda w: w.ann.listAttachments(w.history, limit=PAGE)),
    page("searchMessages", "messages",
         lambda w: w.ann.searchMessages(query="hello", conversation_id=w.history, limit=PAGE), title="in one chat"),
    page("listAnnotated", "messages", lambda w: w.ann.listAnnotated(STAR, limit=PAGE)),
    page("listAnnotated", "messages", lambda w: w.ann.listAnnotated(STAR, conversation_id=w.history, limit=PAGE),
         SCAN, "in one chat"),
    read("messageInfo", LINEAR, lambda w: w.dan.messageInfo(w.announcement), "returns every member"),
    read("getGroup", FLAT, lambda w: w.dan.getGroup(w.crowd)),
    page("listMembers", "members", lambda w: w.dan.listMembers(w.crowd, limit=PAGE)),
    page("listJoinRequests", "requests", lambda w: w.cat.listJoinRequests(w.gate, limit=PAGE)),
    read("listInvites", FLAT, lambda w: w.cat.listInvites(w.gate)),
    read("listHooks", FLAT, lambda w: w.cat.listHooks(w.club)),
    page("listBlocks", "blocks", lambda w: w.blocker.listBlocks(limit=PAGE)),
    page("listPeople", "users", lambda w: w.ann.listPeople(limit=PAGE), SCAN),
    page("findPeople", "users", lambda w: w.ann.findPeople(query="Person", limit=PAGE), SCAN),
    page("getProfiles", "users", lambda w: w.ann.getProfiles(user_ids=w.some)),
    page("presences", "presence", lambda w: w.cat.presences(user_ids=w.some)),
    read("listKeys", FLAT, lambda w: w.cat.listKeys(user_ids=w.some)),
    read("listDevices", FLAT, lambda w: w.ann.listDevices()),
    read("listPasskeys", FLAT, lambda w: w.lee.listPasskeys()),
    read("listImports", FLAT, lambda w: w.ann.listImports()),
    page("lookUpArchive", "records", lambda w: w.cat.lookUpArchive(ids=[key(n) for n in range(PAGE)])),
    read("listNotes", LINEAR, lambda w: w.cat.listNotes(), "returns every note"),
    read("listProofs", LINEAR, lambda w: w.cat.listProofs(w.vault), "returns every commit"),
    read("getEncryption", LINEAR, lambda w: w.cat.getEncryption(w.vault, after=0), "returns every commit"),
    read("getEncryption", LINEAR, lambda w: w.dan.getEncryption(w.crowd, members=1), "returns every member"),
    read("getEncryption", FLAT, lambda w: w.dan.getEncryption(w.crowd)),
    read("exportMe", LINEAR, lambda w: w.ann.exportMe(), "returns every chat"),
]

OPERATOR_LISTS = [
    page("GET /users", "users", lambda w: w.admin(f"GET /users?limit={PAGE}")),
    page("GET /users", "users", lambda w: w.admin(f"GET /users?limit={PAGE}&query=person"), title="by name"),
    page("GET /users", "users", lambda w: w.admin(f"GET /users?limit={PAGE}&sort=created"), LINEAR,
         "sorts without an index"),
    page("GET /groups", "groups", lambda w: w.admin(f"GET /groups?limit={PAGE}")),
    read("GET /groups", LINEAR, lambda w: w.admin("GET /groups?query=choir"), "filters without an index"),
    page("GET /groups/:id", "members", lambda w: w.admin(f"GET /groups/{w.crowd}?limit={PAGE}"), LINEAR,
         "looks for the owner"),
    page("GET /invites", "invites", lambda w: w.admin(f"GET /invites?limit={PAGE}")),
    page("GET /reports", "reports", lambda w: w.admin(f"GET /reports?limit={PAGE}")),
    page("GET /audit", "entries", lambda w: w.admin(f"GET /audit?limit={PAGE}")),
    read("GET /audit", LINEAR, lambda w: w.admin("GET /audit?query=bot"), "filters without an index"),
    read("GET /users/:id", FLAT, lambda w: w.admin("GET /users/cat")),
    read("GET /users/:id", LINEAR, lambda w: w.admin("GET /users/ann"), "looks for groups among the chats"),
    read("GET /users/:id/owned-groups", FLAT, lambda w: w.admin("GET /users/cat/owned-groups")),
    read("GET /users/:id/imports", FLAT, lambda w: w.admin("GET /users/cat/imports")),
    read("GET /account-key/:kind", FLAT, lambda w: w.admin("GET /account-key/invites")),
    read("GET /cluster/partitions", FLAT, lambda w: w.admin("GET /cluster/partitions")),
    read("GET /media", FLAT, lambda w: w.admin("GET /media")),
    read("GET /cluster/partitions/:p/content", LINEAR, lambda w: w.admin("GET /cluster/partitions/0/content"),
         "hashes every row"),
    read("GET /cluster/retention-forecast", LINEAR,
         lambda w: w.admin("GET /cluster/retention-forecast?retention_ms=1"), "counts in every chat"),
    command("status", covers="martlet status, GET /cluster"),
    command(f"user list --limit {PAGE}"),
    command("user list", LINEAR),
    command("user show cat"),
    command(f"group list --limit {PAGE}"),
    command("group show {w.club}"),
    command(f"invite list --limit {PAGE}"),
    command(f"report list --limit {PAGE}"),
    command(f"audit --limit {PAGE}", covers="martlet audit"),
    command("rotate-account-key --dry-run", LINEAR, "martlet rotate-account-key"),
    read("martlet verify", LINEAR, verify, "checks every message"),
]

FLAT_CHANGES = [
    change("catch-up with nothing new", "", FLAT, lambda w: connect(w, cursor=w.cursor), given=connect),
    change("importing one person", "POST /users", FLAT, lambda w: w.admin("POST /users", people=person("Quill"))),
    change("importing a file with one person", "martlet user import", FLAT,
           lambda w: w.commands.imports("name,email\nWren,wren@example.org\n")),
    change(
        "changing a user",
        """martlet user rename, martlet user sign-out, martlet user suspend, martlet user unsuspend, martlet user reset,
        martlet user admin, PATCH /users/:id, DELETE /users/:id/devices/:device, POST /users/:id/suspend,
        POST /users/:id/unsuspend, POST /users/:id/reset, POST /users/:id/admin, DELETE /users/:id/admin""",
        FLAT,
        lambda w: w.run(
            f"user rename {w.kim.id} Kimberly", f"user sign-out {w.kim.id} {w.kim.device}", f"user suspend {w.kim.id}",
            f"user unsuspend {w.kim.id}", f"user reset {w.kim.id}", f"user admin {w.kim.id}",
            f"user admin {w.kim.id} --revoke"),
    ),
    change(
        "invites and reports",
        """martlet invite create, martlet invite revoke, martlet report resolve, POST /invites, DELETE /invites/:code,
        POST /reports/:id/resolve""",
        FLAT,
        lambda w: w.run("invite create", f"invite revoke {w.code}", f"report resolve {w.report} delete"),
        given=find_targets,
    ),
    change(
        "changing a group",
        """martlet group create, martlet group add, martlet group rename, martlet group announcement-only,
        martlet group auto-join, martlet group retention, martlet group revoke-hook, martlet group owner,
        martlet group remove, martlet group close, POST /groups, POST /groups/:id/members, PATCH /groups/:id,
        DELETE /groups/:id/hooks/:hook, POST /groups/:id/owner, DELETE /groups/:id/members/:user, DELETE /groups/:id""",
        FLAT,
        lambda w: w.run(
            "group create Band --owner cat --force", f"group add {w.club} u0", f"group rename {w.club} Club",
            f"group announcement-only {w.club} on", f"group auto-join {w.club} off",
            f"group retention {w.club} 7d --yes", f"group revoke-hook {w.club} {w.hook}", f"group owner {w.club} dan",
            f"group remove {w.club} u0", f"group close {w.club}"),
    ),
    change(
        "managing a bot",
        """martlet bot create, martlet bot list, martlet bot token, martlet bot set, martlet bot revoke, POST /bots,
        GET /bots, POST /bots/:id/token, PATCH /bots/:id, DELETE /bots/:id/token""",
        FLAT,
        manage_bot,
    ),
    change("deleting keys", "deleteFromArchive, deleteNotes", FLAT,
           lambda w: [w.cat.deleteFromArchive(ids=[key(0)]), w.cat.deleteNotes(ids=[key(0)])]),
    change("ending a group", "revokeInvites, deleteGroup", FLAT,
           lambda w: [w.cat.revokeInvites(w.vault), w.cat.deleteGroup(w.vault)]),
    change("clearing a chat", "deleteConversation", FLAT, lambda w: w.bob.deleteConversation(w.history)),
    change("signing out", "signOut", FLAT, lambda w: w.lee.signOut()),
    change("erasing members who wrote nothing", "DELETE /users/:id, martlet user erase, deleteUser, deleteMe", FLAT,
           erase_silent_members, leaves="work"),
]

LINEAR_CHANGES = [
    change("a new group's name is compared with all others", "POST /groups", LINEAR,
           lambda w: w.admin("POST /groups", name="Choir", owner_id="cat")),
    change("an import looks for a group by its name", "POST /users", LINEAR,
           lambda w: w.admin("POST /users", people=person("Moss", groups=["Choir"]))),
    change("a sync looks for everybody who was imported", "POST /users", LINEAR,
           lambda w: w.admin("POST /users", people=person("Quill"), sync=True, dry_run=True)),
    change("an export returns every chat", "martlet user export, POST /users/:id/export", LINEAR,
           lambda w: w.run("user export ann")),
    change("a new device gets every chat over a WebSocket", "", LINEAR, lambda w: connect(w, "laptop")),
    change("a new device gets every chat from a poll", "poll", LINEAR, lambda w: w.ann.poll(device="watch", wait_ms=0)),
    change("a new device gets every chat as events", "events", LINEAR, lambda w: w.ann.events(device="desktop")),
    change("a search covers every chat", "searchMessages", LINEAR,
           lambda w: w.ann.searchMessages(query="hello", limit=PAGE), leaves="work"),
    change("a removed device has a position in every chat", "revokeDevice", LINEAR,
           lambda w: w.ann.revokeDevice("tablet"), leaves="work"),
    change("an erased account has many chats", "DELETE /users/:id", LINEAR,
           lambda w: w.admin("DELETE /users/leaver"), leaves="work"),
    # Each member's row and preview may change once, but not for each batch of messages.
    change("retention with many members", "PATCH /groups/:id", 40,
           lambda w: expire(w, w.crowd, CROWD_MESSAGES), leaves="work"),
    change("retention of many messages with few members", "PATCH /groups/:id", LINEAR,
           lambda w: expire(w, w.history, w.size), leaves="work"),
    change("revoking a page of invites", "DELETE /account-key/:kind", LINEAR,
           lambda w: w.admin("DELETE /account-key/invites")),
    change(
        "a backup copies every row",
        """martlet backup copy, GET /backup, GET /backup/node, POST /backup/claim, POST /backup/partitions/:p,
        POST /backup/finished""",
        LINEAR,
        lambda w: w.commands.run("backup", pathlib.Path(w.cluster.directory, "backup")),
    ),
    change("a compaction rewrites every row",
           "martlet compact, POST /cluster/compactions, GET /cluster/compactions/:id", LINEAR,
           lambda w: w.run("compact")),
]

ROWS = CLIENT_LISTS + OPERATOR_LISTS + FLAT_CHANGES + LINEAR_CHANGES

# What is not run, and why.
NOT_RUN = {
    # Reads or changes only the items that it names.
    "single": """sendMessage, editMessage, deleteMessage, react, unreact, annotate, removeAnnotation, reportMessage,
        acknowledgeMessage, setConversation, pin, unpin, createGroup, editGroup, addMembers, removeMember, setRole,
        leaveGroup, createInvite, commit, getWelcome, getGroupInfo, getMemberRange, leaveNote, changeEncryptedMessage,
        locateMessage, setAccountKey, publishKeyPackages, publishStandby, claimKeyPackages, archive, createHook,
        revokeHook, postToHook, approveJoin, rejectJoin, inviteFriend, fetchPreview, describeInvite, joinByInvite,
        getProfile, createUser, getOwnProfile, setProfile, getSettings, setSettings, block, unblock, presence, takeKeys,
        renameDevice, registerPush, unregisterPush, uploadKeys, keyStock, signUp, signIn, useResetLink, refreshSession,
        getLogin, startSignOn, signOnCallback, finishSignOn, linkSignOn, setPassword, createChallenge,
        signInWithRecoveryCode, signInWithPasskey, setRecoveryLookup, addPasskey, removePasskey, sealForPasskey,
        openLink, readLink, approveLink, createMedia, readMedia, describeMedia, copyMedia, linkMedia, beginUpload,
        readUpload, continueUpload, endUpload, POST /push/test, martlet push test""",
    # Concerns nodes and their metadata, not users' rows.
    "nodes": """server, openapi, asyncapi, GET /healthz, GET /readyz, GET /metrics, GET /node, GET /node/history,
        GET /session, GET /cluster/members/:id, GET /cluster/partitions/:p, GET /cluster/ring, GET /cluster/locate,
        POST /node/:path, POST /cluster/members/:id/:path, POST /cluster/members/:id/decommission,
        DELETE /cluster/members/:id/decommission, POST /cluster/members/:id/replace, POST /cluster/replicas,
        POST /cluster/partitions/:p/transfer, POST /cluster/leaders/prefer, DELETE /cluster/leaders/prefer,
        POST /cluster/healing/:state, GET /join-tokens, POST /join-tokens, DELETE /join-tokens/:id, GET /account-key,
        POST /account-key, POST /backup/failed, martlet setup, martlet doctor, martlet open-peer-port,
        martlet join-token create, martlet join-token list, martlet join-token revoke, martlet join, martlet init,
        martlet node, martlet wait, martlet locate, martlet drain, martlet undrain, martlet leave, martlet decommission,
        martlet replace, martlet replicas, martlet transfer, martlet leaders prefer, martlet healing, martlet token,
        martlet console, martlet check-config, martlet version""",
    # Copies or checks whole files, which the store's counters do not see.
    "files": """POST /backup/changes, POST /backup/media, POST /backup/repair, POST /backup/repair/:id,
        POST /media/move, POST /media/take-over, martlet backup list, martlet backup check, martlet backup verify,
        martlet backup prune, martlet restore, martlet media move, martlet media repair, martlet media take-over,
        martlet recover plan, martlet recover apply, martlet rebuild""",
    # Uses the client routes above.
    "client": """martlet dev, martlet demo, martlet chat, martlet bench direct, martlet bench isolated,
        martlet bench group, martlet bench idle, martlet bench reconnect, martlet bench fill, martlet bench mix,
        martlet bench planner""",
}
