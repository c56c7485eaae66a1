"""Follows the operators' guides word for word, on machines of their own.

    Tests/process/run guides [dist/martlet_VERSION_ARCH.deb] [--debian 13] [--page quick-start] [--story public]

Each block of a page that begins with ```sh HOST,... is run on these hosts, one after the other; it must succeed. The machines are
clean Debians with systemd, with the addresses that the pages use. Blocks without a host are for reading. Needs root.
"""

import argparse
import pathlib

import going_public
import lost_servers
import public_bot
import services
from checks import check, equal, main, say
from cluster import ROOT
from debian_roots import CODENAMES
from machines import newest_package, with_version
from manual_hosts import BLOCK, FOLLOWED, hosts, sections

parser = argparse.ArgumentParser()
parser.add_argument("package", nargs="?", type=pathlib.Path)
parser.add_argument("--debian", type=int, choices=CODENAMES, default=12)
parser.add_argument("--page", action="append", help="only the stories that this page is in")
parser.add_argument("--story", action="append", help="only the story of this name")
options = parser.parse_args()


async def years(all_hosts):
    """What happens to a cluster in its life."""
    all_hosts.follow("quick-start", "Install the package")
    all_hosts.follow("quick-start", "Run one server without a public name")
    all_hosts.follow("quick-start", "Run a cluster of three")
    await all_hosts.agree("host2", {"node1": "up", "node2": "up", "node3": "up"})
    all_hosts.follow("operations", "Monitoring")
    all_hosts.follow("runbooks", "A disk is full")
    following = with_version(all_hosts.package, lambda version: f"{version}+next", all_hosts.directory)
    all_hosts.follow("operations", "Upgrading", following)
    equal({all_hosts[f"host{n}"].run("dpkg-query -W -f '${Version}' martlet")[-5:] for n in (1, 2, 3)}, {"+next"},
          "all nodes are upgraded")
    await all_hosts.lose("host3", "node3", witness="host1")
    all_hosts.follow("runbooks", "A node is down")
    await all_hosts.agree("host4", {"node1": "up", "node2": "up", "node3": "left", "node4": "up"})


async def secured(all_hosts):
    all_hosts.follow("quick-start", "Run a cluster of three")
    all_hosts.follow("security", "Certificates for the nodes")
    all_hosts.follow("security", "TLS")
    page = all_hosts["host2"].run("curl -fs --cacert /etc/martlet/ca.pem https://10.0.0.1:8410/")
    check("<html" in page, "the web chat answers over https")


async def restored(all_hosts):
    all_hosts.follow("quick-start", "Run a cluster of three")
    for heading in ("Making a backup", "Checking a backup", "Restoring"):
        all_hosts.follow("operations", heading)
    await all_hosts.agree("host2", {"node1": "up", "node2": "up", "node3": "up"})


STORIES = {
    "years": (years, ["quick-start", "operations", "runbooks"]),
    "secured": (secured, ["quick-start", "security"]),
    "restored": (restored, ["quick-start", "operations"]),
    "public": (going_public.from_the_package_to_three_servers, ["quick-start", "operations", "security"]),
    "obstacles": (going_public.with_obstacles, ["quick-start"]),
    "proxied": (going_public.behind_a_proxy, ["quick-start"]),
    "services": (services.on_a_public_server, ["quick-start", "operations"]),
    "lost-server": (lost_servers.the_only_one, ["operations"]),
    "helpdesk": (public_bot.answers_a_person, ["integrations"]),
    "lost-node": (lost_servers.of_a_grown_cluster, ["operations", "runbooks", "security"]),
}


async def test():
    package = (options.package or newest_package()).resolve()
    check(set(options.story or []) <= STORIES.keys(), "there is such a story", list(STORIES))
    for name, (story, pages) in STORIES.items():
        if name in (options.story or STORIES) and set(options.page or pages) & set(pages):
            say(f"the story {name!r} on Debian {options.debian}")
            with hosts(package, options.debian) as all_hosts:
                await story(all_hosts)
    if not options.page and not options.story:
        runnable = {(page.stem, heading) for page in (ROOT / "docs").glob("*.md")
                    for heading, text in sections(page.stem).items() if BLOCK.search(text)}
        equal(runnable - FOLLOWED, set(), "every section with runnable blocks was followed")


main(test, 3600)
