"""Importing people, groups, erasure and records, on three nodes of which one is killed."""

import asyncio
import json
import os
import pathlib
import pty
import re
import select
import subprocess
import time

import pytest

from administration import sign_up
from api_steps import create_group, send
from backup import succeed
from checks import poll
from cluster import BINARY, ExtraNode, node_file
from curl import curl
from page_steps import LOCK, shows_messages, start_chat
from page_steps import create_group as create_group_in_page
from page_users import Page
from people_commands import Commands, code_of
from test_console import MARKUP, Console
from window import Window

SHEET = 'name,username,email,groups\nZoë Müller,zoe,zoe@example.org,"Café; Ops"\n"O’Neil, Pat",,pat@example.org,\n'
SEMICOLONS = 'name;username;email;groups\nZoë Müller;zoe;zoe@example.org;"Café; Ops"\nO’Neil, Pat;;pat@example.org;\n'
CHOOSE = """((label, value) => {
  const select = [...document.querySelectorAll('dialog label')].find((e) => e.innerText.includes(label))?.control;
  if (select) select.value = value;
  return !!select && select.dispatchEvent(new Event('change'));
})"""


@pytest.fixture(scope="module")
async def admin(start_module_cluster):
    cluster = await start_module_cluster(nodes=3, config={"encryption.default": True})
    admin = Commands(cluster)
    await admin.survive(3)
    return admin


@pytest.fixture
async def console(admin, browser):
    origin = f"http://127.0.0.1:{admin.cluster.admin_port(1)}/"
    window = await Window.open(browser, f"{origin}#token={admin.cookie}")
    yield Console(window)
    assert await window.run("problems") == []
    await window.close()


async def pick(console, label, name):
    await console.window.fill(label, name)
    labels = "[...document.querySelectorAll('.choices label')]"
    found = f"{labels}.find((e) => e.innerText.includes({json.dumps(name)}))"
    await console.window.until(f"{name} is offered", f"(e => !!e && (e.click(), true))({found})")


async def choose(console, label, value):
    await console.window.until(f"{label} is asked", f"{CHOOSE}({json.dumps(label)}, {json.dumps(value)})")


def open_page(admin, browser, row):
    return Page.open(browser, f"http://127.0.0.1:{admin.cluster.page_port(1)}/#reset={code_of(row)}", lean=True)


def on_a_terminal(admin, arguments, prompt, *answers):
    """Runs a command, gives each answer at the prompt, and returns the exit code."""
    terminal, line = pty.openpty()
    with subprocess.Popen([BINARY, *arguments, *admin.options], stdin=line, stdout=line, stderr=line) as process:
        try:
            for answer in answers:
                shown = b""
                while prompt.encode() not in shown:
                    assert select.select([terminal], [], [], 30)[0], shown
                    shown += os.read(terminal, 4096)
                os.write(terminal, answer.encode())
            return process.wait(30)
        finally:
            process.kill()
            os.close(terminal)
            os.close(line)


async def texts(admin, group, person):
    path = f"/v1/conversations/{group}/messages?order=asc"
    messages = (await admin.cluster.rest(2, "GET", path, token=person["token"])).json["messages"]
    return [each["content"] for each in messages if each["message_type"] == "text"]


@pytest.mark.parametrize(
    "content",
    [
        SHEET.encode("utf-8-sig"),
        SHEET.replace("\n", "\r\n").encode("utf-16"),
        SHEET.replace("\n", "\r").encode("cp1252"),
        ("sep=;\n" + SEMICOLONS).encode("cp1252"),
        "Staff, as of March;;;\n;;;\n"
        + SEMICOLONS.replace("name;username;email", " NAME ;User name;E-Mail")
        + ";;;\n\n",
        SEMICOLONS.replace(";", "\t").replace("Café\t", "Café,").replace("ë ", "e\u0308\u00a0 ").rstrip("\t\n"),
    ],
    ids=["bom", "utf-16", "windows-1252", "semicolons", "title", "tabs"],
)
async def test_files_as_spreadsheets_save_them(admin, content):
    plan = json.loads((await admin.run("user", "import", admin.file(content), "--dry-run", "--json")).stdout)
    assert [(each["name"], each.get("username"), each["email"]) for each in plan["people"]] == [
        ("Zoë Müller", "zoe", "zoe@example.org"),
        ("O’Neil, Pat", None, "pat@example.org"),
    ]
    assert [(each["name"], each["new"], each["added"]) for each in plan["groups"]] == [
        ("Café", True, 1),
        ("Ops", True, 1),
    ]


async def test_bad_rows_are_named_and_nobody_is_imported(admin):
    await sign_up(admin, "Somebody Else", username="taken")
    before = await admin.all("/audit", "entries")
    for content, *expected in [
        (
            f"name,username,email\nGood,,\n,x1,\n\nA,a b,\nB,,nobody\n{'x' * 65},,\nC,dup,\nD,DUP,\ngood,,\n",
            "line 3: the name is empty",
            "line 5: the username 'a b'",
            "line 6: 'nobody' is not an e-mail",
            "line 7: the name has more than 64",
            "line 9: has the same username as line 8",
            "line 10: has the same name as line 2",
        ),
        ("name,username\nGood,good\nEve,Taken\n", "line 3: the username Taken belongs to the user"),
        ("name,groups\nGood,00000000-0000-8000-8000-000000000001\n", "line 2: there is no open group"),
        ('name\nGood\n"Open\nMore\n', "line 3 has a quote that is never closed"),
        ("name,email\nGood,\nPark, Sam,s@example.org\n", "line 3 has more cells"),
        ("```\nname\nGood\n```\n", "line 4 has a name without letters"),
        ("name,Name\nGood,Good\n", "two columns"),
        ("Ann,ann@example.org\n", "no column is called 'name'"),
        ("name\n\n", "nobody below the headings"),
        (b"PK\x03\x04\x14", "save the sheet as CSV"),
        ("name\nZoë\nJosé\n".encode() + b"Ren\xe9\n", "line 4 has a damaged character"),
        ("name\n" + "".join(f"P{number}\n" for number in range(100_001)), "more than 100000 people"),
    ]:
        message = await admin.fails("user", "import", admin.file(content))
        assert all(part in message for part in expected), message
    assert "cannot read" in await admin.fails("user", "import", admin.cluster.directory)
    assert await admin.all("/audit", "entries") == before
    assert await admin.all("/users?query=good", "users") == []


async def test_no_output_cell_starts_a_formula(admin):
    rows = await admin.imports('name,email\n=1+1,+a@example.org\n"@SUM(""x"")",-b@example.org\nx;=cmd,\n')
    assert [(row["name"], row["email"]) for row in rows] == [
        ("'=1+1", "'+a@example.org"),
        ('\'@SUM("x")', "'-b@example.org"),
        ("x;'=cmd", ""),
    ]
    assert (await admin.ok("GET", "/users/{}", rows[0]["user_id"]))["name"] == "=1+1"


async def test_three_hundred_people(admin):
    lines = [f"Worker {n},worker{n},worker{n}@example.org,Staff;Team {n % 10}\n" for n in range(300)]
    sheet = "name,username,email,groups\n" + "".join(lines)
    planned = await admin.imports(sheet, "--dry-run")
    assert {(row["status"], row["link"]) for row in planned} == {("new", "")}
    assert await admin.all("/users?query=worker", "users") == []

    start = time.monotonic()
    rows = await admin.imports(sheet)
    print(f"300 people in {time.monotonic() - start:.1f} s")
    users = await admin.all("/users?query=worker", "users")
    assert {each["username"]: each["user_id"] for each in users} == {row["username"]: row["user_id"] for row in rows}
    assert len({row["link"] for row in rows}) == 300
    assert (await admin.ok("GET", "/users/{}", rows[7]["user_id"]))["devices"] == []
    staff = await admin.group_named("Staff")
    members = await admin.members(staff)
    assert len(members) == 300 and members[rows[0]["user_id"]] == "owner"
    assert len(await admin.members(await admin.group_named("Team 7"))) == 30

    first = (await admin.open_link(rows[1], request_id="r")).json
    assert first["user_id"] == rows[1]["user_id"]
    assert (await admin.open_link(rows[1], request_id="r")).json["device_id"] == first["device_id"]
    assert (await admin.open_link(rows[1])).status == 410
    assert (await admin.cluster.rest(2, "POST", f"/v1/groups/{staff}/leave", token=first["token"])).status == 200
    await admin.ok("POST", "/users/{}/suspend", rows[2]["user_id"])

    audit = await admin.all("/audit", "entries")
    again = await Commands(admin.cluster, 2).imports(sheet)
    assert await admin.all("/audit", "entries") == audit, "a second run changes nothing"
    assert "orker" not in json.dumps([each | {"target_name": "is looked up, not stored"} for each in audit])
    assert [(row["status"], row["link"]) for row in again[1:3]] == [("active", ""), ("suspended", "")]
    assert again[3:] == [row | {"status": "waiting"} for row in rows[3:]]
    assert first["user_id"] not in await admin.members(staff)
    await admin.arrive(rows[3])

    await admin.ok("POST", "/users/{}/unsuspend", rows[2]["user_id"])
    assert (await admin.open_link(rows[2])).status == 410
    await admin.run("user", "erase", rows[4]["user_id"])
    assert (await admin.open_link(rows[4])).status == 410
    renewed, returned = await admin.imports("name,username,email,groups\n" + lines[2] + lines[4])
    assert (renewed["status"], returned["status"]) == ("renewed", "new")
    assert (await admin.arrive(renewed))["user_id"] == rows[2]["user_id"]
    assert (await admin.arrive(returned))["user_id"] != rows[4]["user_id"]


async def test_a_username_that_a_member_chose_needs_the_operators_word(admin):
    kim = (await sign_up(admin, "Kim Roe", username="kim.roe"))["user_id"]
    sheet = "name,username,groups,account\nkim roe,Kim.Roe,Readers,{}\n"
    audit = await admin.all("/audit", "entries")
    for account, words in [
        ("", f"line 2: the username Kim.Roe belongs to the user {kim}"),
        ("", f"write {kim} in a column 'account'"),
        ("new", "belongs to somebody else"),
        ("nobody", "there is no user nobody"),
        ("Kim Roe", "must be a user ID"),
    ]:
        assert words in await admin.fails("user", "import", admin.file(sheet.format(account)))
    twice = admin.file(sheet.format(kim) + f"Other,,,{kim}\n")
    assert "line 3: is the same person as line 2" in await admin.fails("user", "import", twice)
    assert await admin.all("/audit", "entries") == audit

    (row,) = await admin.imports(sheet.format(kim))
    assert (row["user_id"], row["status"], row["link"]) == (kim, "active", "")
    assert await admin.members(await admin.group_named("Readers")) == {kim: "owner"}
    audit = await admin.all("/audit", "entries")
    assert await admin.imports(sheet.format(kim)) == [row] and await admin.all("/audit", "entries") == audit


async def test_a_username_that_an_import_gave_is_recognised(admin):
    (first,) = await admin.imports("name,username\nUlf Berg,ulf\n")
    assert await admin.imports("name,username,email\nUlf Berg,ulf,ulf@example.org\n") == [
        first | {"status": "waiting", "email": "ulf@example.org"}
    ]
    await admin.imports("name,username,email\nSam Park,spark,sam@example.org\n")
    namesake = admin.file("name,username,email\nSam Park,spark,other.sam@example.org\n")
    assert "may be somebody else" in await admin.fails("user", "import", namesake)
    mistaken = admin.file(f"name,email,account\nSam Park,sam@example.org,{first['user_id']}\n")
    assert "was imported before" in await admin.fails("user", "import", mistaken)


@pytest.mark.slow
async def test_an_imported_person_reads_the_encrypted_messages_that_waited(admin, browser):
    ida, jon = await admin.imports("name\nIda Early\nJon Late\n")

    async def arrive(row):
        page = await Page.open(browser, f"http://127.0.0.1:{admin.cluster.page_port(1)}/#{row['link'].split('#')[1]}")
        await page.has(".side .search")
        return page

    idas = await arrive(ida)
    await start_chat(idas, "Jon Late")
    await idas.say("Welcome aboard")
    await idas.has(LOCK)
    await idas.tick("Welcome aboard", "sent")
    stored = (await admin.run("user", "export", jon["user_id"])).stdout
    assert '"encrypted"' in stored and "Welcome aboard" not in stored

    jons = await arrive(jon)
    await jons.chat("Ida Early")
    await shows_messages(jons, "Welcome aboard")
    await jons.has("dialog", False)
    late = await Page.open(browser, jon["link"])
    await late.shows("This link has already been used")
    for page in (idas, jons, late):
        assert await page.run("problems") == []
        await page.close()


async def test_groups_by_command(admin):
    ann, ben = [await sign_up(admin, name, username=name) for name in ("Annika", "Benno")]
    assert ann["user_id"] in await admin.fails("group", "create", "All", "--owner", "annika")
    assert "bytes" in await admin.fails("group", "create", "x" * 257, "--owner", ann["user_id"])
    created = await admin.run("group", "create", "All", "--owner", ann["user_id"], "--auto-join")
    group = created.stdout.strip()
    assert "not end-to-end encrypted" in created.stderr
    assert "nothing was changed" in await admin.fails("group", "add", group, ben["user_id"], "nobody")
    assert await admin.members(group) == {ann["user_id"]: "owner"}
    assert group in await admin.fails("group", "add", "all", ben["user_id"]), "a name gets a hint, and no action"
    assert group in await admin.fails("group", "show", "All")
    assert group in await admin.fails("group", "create", " ALL", "--owner", ben["user_id"])
    second = (await admin.run("group", "create", "ALL", "--owner", ben["user_id"], "--force")).stdout.strip()
    assert await admin.members(second) == {ben["user_id"]: "owner"}
    await admin.run("group", "add", group, ben["user_id"])
    signed_up, (imported,) = (await sign_up(admin, "Cleo"), await admin.imports("name\nDario\n"))
    assert "Every new person joins" in (await admin.run("group", "show", group)).stdout
    await admin.run("group", "auto-join", group, "off")
    await sign_up(admin, "Too Late")
    assert set(await admin.members(group)) == {each["user_id"] for each in (ann, ben, signed_up, imported)}
    await send(admin.cluster, signed_up["token"], group, "hello")
    assert await texts(admin, group, await admin.arrive(imported)) == ["hello"]


async def test_groups_in_the_console(admin, console, browser):
    olga, paul, rita = await admin.imports(f"name\nOlga Owner\nPaul {MARKUP}\nRita Later\n")
    await console.clicks("Groups", "New group")
    await console.shows("not end-to-end encrypted")
    await console.window.fill("Name", "Board " + MARKUP)
    await console.clicks("New group")
    await console.shows("Choose a person")
    await pick(console, "Owner", "Olga")
    await console.window.run("document.querySelector('.choice').click()")
    await console.picture("new-group")
    await console.clicks("New group")
    await console.shows("Automatically")
    await console.clicks("Add people")
    await pick(console, "People", "Paul")
    await console.picture("add-people")
    await console.clicks("Add people")
    await console.done()
    await console.shows("Paul " + MARKUP)
    await console.picture("own-group")
    group = await admin.group_named("Board " + MARKUP)
    (sven,) = await admin.imports("name\nSven New\n")
    assert await admin.members(group) == {
        olga["user_id"]: "owner",
        paul["user_id"]: "member",
        sven["user_id"]: "member",
    }
    await console.clicks("Stop auto-join", "Stop auto-join")
    await console.shows("When added")

    await console.clicks("Groups", "New group")
    await console.window.fill("Name", "board " + MARKUP)
    await pick(console, "Owner", "Rita")
    await console.clicks("New group")
    await console.shows("A group with this name exists")
    await console.picture("second-group")
    await console.window.run("[...document.querySelectorAll('.choice')].at(-1).click()")
    await console.clicks("New group")
    await console.done()
    assert await admin.members(await admin.group_named("board " + MARKUP)) == {rita["user_id"]: "owner"}

    page = await open_page(admin, browser, olga)
    await page.chat("Board " + MARKUP)
    await page.shows("An administrator created the group")
    await page.click("Send without encryption")
    await page.say("plain")
    await page.tick("plain", "sent")
    assert await texts(admin, group, await admin.arrive(paul)) == ["plain"], "it is not encrypted by default"
    await page.close()


async def test_a_wave_of_sign_ups_is_found_and_erased(admin):
    ids = [(await sign_up(admin, f"Wave {name}"))["user_id"] for name in "BDAC"]
    paged = await admin.all("/users?sort=created&query=wave", "users", limit=3)
    assert [each["user_id"] for each in paged] == ids[::-1]
    head, *rows = (await admin.run("user", "list", "wave", "--sort", "created")).stdout.splitlines()
    times = [time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(each["created_at"] // 1000)) for each in paged]
    assert head.split()[-1] == "created" and [row.split()[-1] for row in rows] == times
    assert "storage or created" in await admin.fails("user", "list", "--sort", "age")

    assert "another user" in await admin.fails("user", "erase", *ids, "--heir", ids[3])
    assert "at most 1000" in await admin.fails("user", "erase", *ids * 251)
    assert json.loads((await admin.attempt("user", "erase", ids[0], "--json")).stdout) == {"status": "done"}
    text = await admin.attempt("user", "erase", "nobody", ids[1], ids[1])
    assert (text.returncode, text.stdout) == (1, f"erased {ids[1]}\n")
    assert "failed to erase nobody" in text.stderr and "erased 1 of 2" in text.stderr
    mixed = await admin.attempt("user", "erase", ids[2], "nobody", "--json")
    done, failed = json.loads(mixed.stdout)["users"]
    assert mixed.returncode == 1 and done == {"user_id": ids[2], "status": "done"}
    assert (failed["user_id"], failed["status"]) == ("nobody", "failed") and "not_found" in failed["error"]
    await admin.run("user", "erase", ids[3], (await sign_up(admin, "Wave E"))["user_id"])
    assert await admin.all("/users?query=wave", "users") == []


async def test_erasing_hands_groups_over(admin, console):
    first, second, *leavers = [await sign_up(admin, name) for name in ("First", "Second", "Lea", "Leo", "Lex", "Liv")]
    others = [first["user_id"], second["user_id"]]
    groups = [await create_group(admin.cluster, each["token"], "Owned", []) for each in leavers]
    for group in groups:
        for user in others:
            await admin.ok("POST", "/groups/{}/members", group, body={"user_ids": [user]})

    async def owner_is(number, user):
        async def probe():
            members = await admin.members(groups[number])
            return leavers[number]["user_id"] not in members and members[user["user_id"]] == "owner"

        await poll("the group has its new owner", 30, probe)

    script = await admin.run("user", "erase", leavers[0]["user_id"])
    assert script.stdout == f"erased {leavers[0]['user_id']}\n" and f"goes to {first['user_id']}" in script.stderr
    await owner_is(0, first)

    outsider = await sign_up(admin, "Outsider")
    await admin.fails("user", "erase", leavers[1]["user_id"], "--heir", "nobody")
    await admin.run("user", "erase", leavers[1]["user_id"], "--heir", outsider["user_id"])
    await owner_is(1, outsider)

    asking = (admin, ["user", "erase", leavers[2]["user_id"]], "Who gets 'Owned'? User ID, or Enter for First")
    assert await asyncio.to_thread(on_a_terminal, *asking, "\x04") != 0
    assert await asyncio.to_thread(on_a_terminal, *asking, "nobody\n", second["user_id"] + "\n") == 0
    await owner_is(2, second)

    await console.clicks("People")
    await console.window.fill("Search by name, username or ID", "Liv")
    await console.clicks("Liv", "Erase")
    await choose(console, "Who gets Owned?", second["user_id"])
    await console.picture("erase")
    await console.clicks("Erase")
    await console.done()
    await owner_is(3, second)


async def test_erasing_asks_about_imports(admin, console):
    reader, *leavers = [await sign_up(admin, name) for name in ("Reader", "Ida", "Ike", "Ina", "Ivo")]

    async def call(person, method, path, body=None):
        return await admin.cluster.rest(1, method, "/v1" + path, body, token=person["token"])

    async def add_import(person):
        """The group is the reader's, so nobody is asked who gets it."""
        group = await create_group(admin.cluster, reader["token"], "Old", [person["user_id"]])
        file = (await call(person, "POST", "/media", {"history": 1})).json["media_id"]
        body = {"recipient_type": "group", "recipient_id": group, "message_type": "file", "content": "{}"}
        await call(person, "POST", "/messages", body | {"client_message_id": "import-1-0", "media": [file]})
        await call(person, "POST", "/messages", body | {"client_message_id": "later"})
        assert (await call(person, "GET", "/users/me/imports")).json == {"groups": [{"group_id": group}]}
        return group, file

    imports = [await add_import(each) for each in leavers]

    async def is_kept(number):
        group, file = imports[number]

        async def is_erased():
            messages = (await call(reader, "GET", f"/conversations/{group}/messages")).json["messages"]
            return any(each.get("deleted") for each in messages)

        await poll("the group has forgotten the person", 30, is_erased)
        return (await call(reader, "GET", f"/media/{file}/link")).status == 200

    script = await admin.run("user", "erase", leavers[0]["user_id"])
    assert "imported the history of 'Old'" in script.stderr and not await is_kept(0)
    await admin.run("user", "erase", leavers[1]["user_id"], "--keep-imports")
    assert await is_kept(1)
    asking = (admin, ["user", "erase", leavers[2]["user_id"]], "Leave the imported history to the members?")
    assert await asyncio.to_thread(on_a_terminal, *asking, "\n", "yes\n") == 0
    assert await is_kept(2)

    await console.clicks("People")
    await console.window.fill("Search by name, username or ID", "Ivo")
    await console.clicks("Ivo", "Erase")
    await choose(console, "They imported a WhatsApp history into Old", "1")
    await console.picture("erase-import")
    await console.clicks("Erase")
    await console.done()
    assert await is_kept(3)


async def test_a_suspended_member_inherits_no_group(admin, console):
    rows = await admin.imports("name\nHeld Back\nNext Inline\nOmar Erased\nOtto Removed\n")
    held, heir, erased, removed = [row["user_id"] for row in rows]
    groups = []
    for owner in (erased, removed):
        groups.append((await admin.ok("POST", "/groups", body={"name": owner, "owner_id": owner}))["group_id"])
        for user in (held, heir):
            await admin.run("group", "add", groups[-1], user)
    await admin.run("user", "suspend", held)

    assert f"{held} is suspended" in await admin.fails("user", "erase", erased, "--heir", held)
    await console.clicks("Groups", "New group")
    await console.window.fill("Owner", "Held Back")
    await console.shows("Nobody matches this search.")
    await console.clicks("Cancel", "People")
    await console.window.fill("Search by name, username or ID", "Omar")
    await console.clicks("Omar Erased", "Erase")
    await console.window.until("the heir is preselected", f"document.querySelector('select')?.value === '{heir}'")
    await choose(console, "Who gets", held)
    await console.clicks("Erase")
    await console.shows("Held Back is suspended")
    assert (await admin.members(groups[0]))[erased] == "owner"

    await admin.ok("DELETE", "/users/{}", erased)
    await admin.run("group", "remove", groups[1], removed)

    async def probe():
        return [await admin.members(group) for group in groups] == [{held: "member", heir: "owner"}] * 2

    await poll("the next member owns both groups", 30, probe)


@pytest.mark.slow
async def test_people_are_listed_by_name(admin, console, browser):
    names = ["Aaron Lister", "ébène Lister", *(f"Mo {number:03} Lister" for number in range(120)), "Zoë Lister"]
    rows = await admin.imports("name,groups\n" + "".join(f"{name},Listed\n" for name in names))
    group = await admin.group_named("Listed")
    for arguments in (("user", "list", "lister"), ("group", "show", group)):
        assert re.findall(r"(?:Mo )?\w+ Lister", (await admin.run(*arguments)).stdout) == names
    paged = await admin.all("/users?query=lister", "users", limit=50)
    assert len(paged) == len(names), "the route's cursors still lead through everybody"

    async def lists(window, selector, expected):
        shown = f"[...document.querySelectorAll({json.dumps(selector)})].map((e) => e.innerText).join()"
        await window.until(f"{expected[-1]} is the last", f"{shown} === {json.dumps(','.join(expected))}")

    await console.clicks("People")
    await console.window.fill("Search by name, username or ID", "lister")
    await lists(console.window, "tbody a", names[:50])
    await console.picture("by-name")
    await console.clicks("Show more", "Show more")
    await lists(console.window, "tbody a", names)
    await console.clicks("Aaron Lister", "Listed")
    await lists(console.window, "tbody a", names[:50])

    page = await open_page(admin, browser, rows[0])
    await page.chat("Listed")
    await page.info()
    await lists(page, "[aria-label=Members] b", ["You", *names[1:100]])
    await page.run("document.querySelector('[aria-label=Members]').scrollIntoView()")
    await Console(page).picture("members")
    await page.click("Show more")
    await lists(page, "[aria-label=Members] b", ["You", *names[1:]])
    await page.close()


async def test_an_open_chat_drops_what_retention_deletes(admin, browser):
    (row,) = await admin.imports("name,groups\nRe Tained,Brief\n")
    group = await admin.group_named("Brief")
    page = await open_page(admin, browser, row)
    await page.chat("Brief")
    await page.click("Send without encryption")
    await page.say("fleeting")
    await page.tick("fleeting", "sent")

    asking = (admin, ["group", "retention", group, "1s"], "Delete all messages older than 1s, for good? [y/N]")
    for answer in ("\n", "no\n", "\x04"):
        assert await asyncio.to_thread(on_a_terminal, *asking, answer) != 0
    assert (await admin.ok("GET", "/groups/{}", group))["retention_ms"] is None
    assert await asyncio.to_thread(on_a_terminal, *asking, "y\n") == 0

    # Instead of waiting for the page's timer.
    looks = "document.dispatchEvent(new Event('visibilitychange'))"
    await page.until("the message is gone", f"{looks} && !document.body.innerText.includes('fleeting')")
    await Console(page).picture("retained")
    assert await page.run("problems") == []
    await page.close()


@pytest.mark.slow
async def test_auto_join_survives_a_killed_node(start_cluster):
    cluster = await start_cluster(nodes=1, partitions=4)
    admin = Commands(cluster)
    owner = (await sign_up(admin, "Owner"))["user_id"]
    # So many groups that the node is still adding people when it is killed.
    bodies = [{"name": f"All {number}", "owner_id": owner, "auto_join": True} for number in range(32)]
    groups = [(await admin.ok("POST", "/groups", body=body))["group_id"] for body in bodies]
    sign_ups = asyncio.gather(*(sign_up(admin, f"New {number}") for number in range(5)), return_exceptions=True)
    while len(await admin.members(groups[0])) == 1:
        assert not sign_ups.done()
    await cluster.kill(1)
    await sign_ups
    await cluster.start(1)
    await cluster.ready(1)

    async def probe():
        everybody = {each["user_id"] for each in await admin.all("/users", "users")}
        return len(everybody) > 1 and all([set(await admin.members(group)) == everybody for group in groups])

    await poll("everybody is in every group", 30, probe)


async def test_a_new_id_does_not_contain_the_name(admin):
    async def signs_up(name):
        return (await admin.cluster.rest(2, "POST", "/v1/accounts", {"request_id": "same", "name": name})).json[
            "user_id"
        ]

    user = await signs_up("Élodie Øster")
    assert re.fullmatch("[2-9][2-9b-df-hj-np-tv-z]{11}", user)
    assert await signs_up("Élodie Øster") == user != await signs_up("Somebody Else")


async def test_records(admin, console, tmp_path):
    una, vic = [await sign_up(admin, name, device_name="Laptop") for name in ("Una Storer", "Vic Storer")]
    short, kept = [
        await create_group(admin.cluster, una["token"], name, [vic["user_id"]]) for name in ("Short", "Kept")
    ]
    await send(admin.cluster, una["token"], short, "fleeting")
    long_texts = [f"{number} " + "x" * 3_900 for number in range(80)]
    for number, text in enumerate(long_texts):
        await send(admin.cluster, (una, vic)[number % 2]["token"], kept, text)
    for person, size in ((una, 50_000), (vic, 90_000)):
        url = f"http://127.0.0.1:{admin.cluster.client_port(1)}/v1/media?name=a"
        assert (await curl(url, token=person["token"], data=os.urandom(size))).status == 201

    await admin.run("user", "suspend", una["user_id"])
    lines = [json.loads(line) for line in (await admin.run("user", "export", una["user_id"])).stdout.splitlines()]
    assert (lines[0]["name"], lines[1]["name"], lines[-1]) == ("Una Storer", "Laptop", {"type": "end"})
    assert sorted(line["content"] for line in lines if line.get("message_type") == "text") == sorted(
        ["fleeting", *long_texts]
    )
    assert [entry["target"] for entry in await admin.actions("user.export")].count(una["user_id"]) == 1
    cursor = (await admin.ok("POST", "/users/{}/export", una["user_id"]))["next_cursor"]
    assert (await admin.call("POST", "/users/{}/export", vic["user_id"], body={"cursor": cursor})).code == "bad_cursor"
    assert "not_found" in await admin.fails("user", "export", "nobody")

    listed = (await admin.run("user", "list", "--sort", "storage")).stdout.splitlines()
    assert [line.split()[0] for line in listed[1:3]] == [vic["user_id"], una["user_id"]]
    paged = await admin.all("/users?sort=storage&query=storer", "users", limit=1)
    assert [each["name"] for each in paged] == ["Vic Storer", "Una Storer"]
    await console.clicks("People", "Sort by storage")
    await console.window.until("Vic is first", "document.querySelector('tbody a')?.innerText === 'Vic Storer'")
    await console.picture("storage")
    await console.window.browser.call(
        "Browser.setDownloadBehavior",
        behavior="allow",
        downloadPath=str(tmp_path),
        browserContextId=console.window.context,
    )
    await console.clicks("Una Storer", "Export", "Export")

    async def is_saved():
        return list(tmp_path.glob("*.ndjson"))

    (saved,) = await poll("the export is saved", 30, is_saved)
    assert [json.loads(line) for line in saved.read_text().splitlines()][1:] == lines[1:]

    for period in ("30", "3m", "0d", "soon"):
        assert "the period must be" in await admin.fails("group", "retention", short, period)
    await admin.run("group", "retention", short, "1s")
    await console.clicks("Kept", "Set retention")
    await choose(console, "Keep messages", "days")
    await console.window.fill("Days", "90")
    await console.picture("retention")
    await console.clicks("Set retention")
    await console.shows("90 days")
    assert "retention: 90d" in (await admin.run("group", "show", kept)).stdout

    async def is_emptied():
        return not await texts(admin, short, vic)

    await poll("the group's messages are removed", 30, is_emptied)
    assert (await texts(admin, kept, vic))[0] == long_texts[0]


@pytest.mark.slow
async def test_a_group_can_keep_more_than_the_cluster(start_cluster):
    admin = Commands(
        await start_cluster(nodes=1, partitions=1, config={"limits.retention_ms": 2_000, "insecure": True})
    )
    ann = await sign_up(admin, "Ann")
    held, other = [await create_group(admin.cluster, ann["token"], name, []) for name in ("Held", "Other")]
    await admin.run("group", "retention", held, "forever")
    for group in (held, other):
        await send(admin.cluster, ann["token"], group, "evidence")

    async def has_evidence(group):
        answer = await admin.cluster.rest(1, "GET", f"/v1/conversations/{group}/messages", token=ann["token"])
        return "evidence" in [each["content"] for each in answer.json["messages"]]

    async def is_emptied(group):
        async def probe():
            return not await has_evidence(group)

        await poll("the message is removed", 30, probe)

    await is_emptied(other)
    assert await has_evidence(held)
    await admin.run("group", "retention", held, "default")
    await is_emptied(held)


@pytest.mark.slow
async def test_links_and_group_settings_survive_a_restore(start_cluster, tmp_path):
    cluster = await start_cluster(partitions=2)
    admin, sheet = Commands(cluster), "name,email,groups\nAnn,ann@example.org,Sales\n"
    (ann,) = await admin.imports(sheet)
    group = await admin.group_named("Sales")
    await admin.ok("PATCH", "/groups/{}", group, body={"auto_join": True, "retention_ms": 0})
    await succeed("backup", tmp_path, "--config", f"{cluster.directory}/node1/node.yaml")
    await cluster.kill(1)
    file = node_file(cluster, pathlib.Path(cluster.directory, "node2"), 2, seeds=(2,))
    await succeed("restore", tmp_path, "--config", file)
    restored = ExtraNode(file)
    try:
        await cluster.ready(2)
        admin = Commands(cluster, 2)
        again, ben = await admin.imports(sheet + "Ben,,\n")
        assert (again["status"], again["user_id"]) == ("waiting", ann["user_id"])
        assert await admin.members(group) == {ann["user_id"]: "owner", ben["user_id"]: "member"}
        assert (await admin.ok("GET", "/groups/{}", group))["retention_ms"] == 0
        await admin.arrive(ann)
        await admin.imports("name,email,groups\nAnn,ann@example.org,\n", "--sync", "--force")
        assert await admin.members(group) == {ben["user_id"]: "owner"}
        assert (await admin.ok("GET", "/users/{}", ben["user_id"]))["suspended"]
    finally:
        restored.kill()


@pytest.mark.slow
async def test_somebody_added_to_an_encrypted_group_is_let_in_by_a_member(admin, browser):
    host, guest, _ = await admin.imports("name\nHanna Host\nGil Guest\nMia Member\n")
    hosts, guests = [await Page.open(browser, row["link"]) for row in (host, guest)]
    for page in (hosts, guests):
        await page.has(".side .search")
    await create_group_in_page(hosts, "Secret", "Mia Member")
    await hosts.say("before")
    await hosts.tick("before", "sent")
    added = await admin.run("group", "add", await admin.group_named("Secret"), guest["user_id"])
    assert "only after a member lets them in" in added.stderr
    await hosts.click("Let in")
    await hosts.until("nobody waits", "!find('button', 'Let in')")
    await hosts.say("after")
    await guests.chat("Secret")
    await guests.shows("after", "article")
    for page in (hosts, guests):
        await page.close()
