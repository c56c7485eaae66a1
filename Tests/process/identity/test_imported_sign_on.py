"""With single sign-on, an imported person gets one account, however they arrive."""

import pytest

import glewlwyd
from account_steps import shows
from checks import poll
from mock_provider import MockProvider, Person
from people_commands import Commands, code_of
from test_single_sign_on import Site, log, sign_in_at_glewlwyd
from window import Window


async def test_links_and_verified_addresses_attach_the_identity(start_cluster, tmp_path):
    provider = MockProvider(tmp_path)
    try:
        site = Site(await start_cluster(nodes=3, partitions=4, config=provider.config), provider)
        admin = Commands(site.cluster)
        await admin.survive(3)

        async def by_link(person, row):
            response, cookie = await site.begin(person)
            return await site.finish(response | {"welcome": code_of(row)}, cookie)

        early = Person(name="Eve Early", email="eve@example.org", email_verified=True)
        eve = await site.sign_in(early)
        assert "eve" not in eve["user_id"]
        group = (await admin.run("group", "create", "All", "--owner", eve["user_id"], "--auto-join")).stdout.strip()
        sheet = "name,email\nAnn Lee,\nBob Roe,Bob@example.work\nEve Early,eve@example.org\n"
        ann, bob, known, cy = await admin.imports(sheet + "Cy Poe,cy@example.work\n")
        assert (known["user_id"], known["status"]) == (eve["user_id"], "active")

        assert (await admin.open_link(ann)).status == 403, "the link does not bypass the provider"
        assert (await admin.open_link({"link": ann["link"].replace("welcome.", "")})).status == 410
        assert (await by_link(early, ann)).code == "user_exists"
        person = Person()
        assert (await by_link(person, ann)).json["user_id"] == ann["user_id"]
        assert (await site.sign_in(person))["user_id"] == ann["user_id"]
        assert (await by_link(person, ann)).json["user_id"] == ann["user_id"]
        assert (await by_link(Person(), ann)).status == 410

        # An address that is not verified gets neither the account nor a second one.
        for claims in (
            {"email": "bob@example.work", "email_verified": False},
            {"email": "Bob@example.work"},
            {"email": "bob@example.wor\N{KELVIN SIGN}", "email_verified": True},
        ):
            refusal = await site.attempt(Person(**claims))
            assert (refusal.status, refusal.json["error"]["reason"]) == (403, "email_unverified")
            assert bob["user_id"] not in refusal.text

        async def names_bob():
            lines = log(site.cluster).splitlines()
            return any("has not verified it" in line and bob["user_id"] in line for line in lines)

        await poll("the log names Bob", 60, names_bob)
        person = Person(email="cy@example.work", email_verified=False)
        assert (await site.attempt(person)).code == "forbidden"
        assert (await by_link(person, cy)).json["user_id"] == (await site.sign_in(person))["user_id"] == cy["user_id"]
        assert (await site.sign_in(Person(email="bob@example.work", email_verified=True)))["user_id"] == bob["user_id"]
        assert (await admin.ok("GET", "/users/{}", bob["user_id"]))["single_sign_on"] == "active"
        # Once the account is in use, its address means nothing.
        other = await site.sign_in(Person(email="bob@example.work", email_verified=False))
        everybody = {each["user_id"] for each in (eve, ann, bob, cy, other)}
        assert len(everybody) == 5
        assert {each["user_id"] for each in await admin.all("/users", "users")} == everybody
        assert set(await admin.members(group)) == everybody
    finally:
        provider.stop()


async def test_only_a_verified_address_claims_a_row(start_cluster, tmp_path):
    provider = MockProvider(tmp_path)
    try:
        site = Site(await start_cluster(config=provider.config), provider)
        admin = Commands(site.cluster)

        async def signs_in(name, **claims):
            return (await site.sign_in(Person(name=name, email=f"{name}@example.org", **claims)))["user_id"]

        def sheet(name, account=""):
            return f"name,email,groups,account\n{name},{name}@Example.org,{name}'s team,{account}\n"

        impostor, silent = await signs_in("Ann", email_verified=False), await signs_in("Bob")
        for name, user in (("Ann", impostor), ("Bob", silent)):
            refusal = await admin.fails("user", "import", admin.file(sheet(name)))
            assert f"line 2: the user {user}" in refusal and "has not verified" in refusal and "'account'" in refusal
            (found,) = await admin.all(f"/users?query={name}@example.org", "users")
            assert (found["user_id"], found["provider_email_verified"]) == (user, False)
            assert await admin.all(f"/users?query={name}@%C3%89xample.org", "users") == [found]
        assert await admin.all("/groups", "groups") == []

        await signs_in("Cy", email_verified=False)
        verified, entra = await signs_in("Cy", email_verified=True), await signs_in("Di", xms_edov=True)
        (new,) = await admin.imports(sheet("Ann", "new"))
        assert new["link"] and new["user_id"] != impostor
        earlier = Person(email="late@example.org")
        own = (await site.sign_in(earlier))["user_id"]
        await admin.imports(sheet("late", "new"))
        assert (await site.sign_in(earlier))["user_id"] == own, "who has a second account already keeps it"
        for name, account, user in (
            ("Ann", "new", new["user_id"]),
            ("Bob", silent, silent),
            ("Cy", "", verified),
            ("Di", "", entra),
        ):
            (row,) = await admin.imports(sheet(name, account))
            assert await admin.members(await admin.group_named(f"{name}'s team")) == {user: "owner"}
            audit = await admin.all("/audit", "entries")
            assert await admin.imports(sheet(name, account)) == [row] and row["user_id"] == user
            assert await admin.all("/audit", "entries") == audit

        await signs_in("Cy", email_verified=True)
        assert "so does the user" in await admin.fails("user", "import", admin.file(sheet("Cy")))
    finally:
        provider.stop()


@pytest.mark.slow
@pytest.mark.packages("glewlwyd")
async def test_the_link_leads_through_the_provider_in_chromium(start_cluster, browser, tmp_path):
    provider = glewlwyd.Glewlwyd(tmp_path)
    (tmp_path / "secret").write_text(glewlwyd.CLIENT_SECRET + "\n")
    config = {"issuer": provider.issuer, "client_id": "martlet", "client_secret_file": tmp_path / "secret"}
    cluster = await start_cluster(config={"accounts.oidc." + key: value for key, value in config.items()})
    admin = Commands(cluster)
    (ann,) = await admin.imports("name,groups\nAnn Müller,Sales\n")
    origin = f"http://127.0.0.1:{cluster.page_port(1)}"

    window = await Window.open(browser, f"{origin}/#reset={code_of(ann)}")
    await shows(window, "available right now")
    try:
        await provider.start([origin + "/v1/oidc/callback"])
        provider.add_user("ann", "Ann Müller")
        await window.click("Sign in with single sign-on")
        await sign_in_at_glewlwyd(window, "ann")
        await shows(window, "Sales")
        (user,) = await admin.all("/users", "users")
        assert (user["user_id"], user["single_sign_on"]) == (ann["user_id"], "active")
    finally:
        provider.stop()
