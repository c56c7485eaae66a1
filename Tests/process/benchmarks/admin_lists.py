"""Measures the admin port's lists, and how long a suspension takes to reach every node.

Tests/process/run admin_lists [--users 100000] [--nodes 3] [--partitions 64]
"""

import argparse
import asyncio
import http.client
import json
import time
from concurrent.futures import ThreadPoolExecutor

from administration import Operator
from checks import check, figures, goal, main, poll, quantile, say
from cluster import Cluster

FIRST_NAMES = ["Ann", "Ben", "Chloé", "Dmitri", "Emil", "Fatima", "Grace", "Hiro", "Inés", "Jonas", "Kemal"]
LAST_NAMES = [
    "Lee",
    "Müller",
    "Okafor",
    "Rossi",
    "Silva",
    "Tanaka",
    "Novak",
    "Smith",
    "Haddad",
    "Berg",
    "Dubois",
    "Khan",
]
THREADS = 48
USERS_PER_GROUP = 20
TARGET_MS = 200


def fill(cluster, thread, users):
    """Creates every THREADS-th user with a name, and a group with an invite for some of them."""
    connection = http.client.HTTPConnection("127.0.0.1", cluster.client_port(1 + thread % cluster.count), timeout=60)

    def call(user, method, path, body):
        connection.request(method, path, json.dumps(body), {"Authorization": "Bearer " + cluster.token(user)})
        response = connection.getresponse()
        answer = json.loads(response.read())
        assert response.status < 300, answer
        return answer

    for number in range(thread, users, THREADS):
        user = f"user{number}"
        name = f"{FIRST_NAMES[number % len(FIRST_NAMES)]} {LAST_NAMES[number % len(LAST_NAMES)]}"
        call(user, "PATCH", "/v1/users/me", {"name": name})
        if number % USERS_PER_GROUP == 0:
            group = call(user, "POST", "/v1/groups", {"name": f"Team {number} of {name}"})["group_id"]
            call(user, "POST", f"/v1/groups/{group}/invites", {})


async def milliseconds(action):
    start = time.monotonic()
    await action
    return round((time.monotonic() - start) * 1000, 1)


async def suspend(cluster, admin, user):
    async def is_refused():
        answers = await asyncio.gather(*(cluster.rest(n, "GET", "/v1/users/me", user=user) for n in cluster.numbers))
        return all(answer.code == "suspended" for answer in answers)

    await is_refused()
    await admin.ok("POST", "/users/{}/suspend", user)
    await poll("every node refuses the token", 30, is_refused, every=0.05)


async def measure(options):
    async with Cluster(options.nodes, environment={"MARTLET_PARTITIONS": str(options.partitions)}).running() as cluster:
        say(f"creating {options.users} users")
        with ThreadPoolExecutor(THREADS) as pool:
            loop = asyncio.get_running_loop()
            await asyncio.gather(*(loop.run_in_executor(pool, fill, cluster, n, options.users) for n in range(THREADS)))
        admin = Operator(cluster)
        suspension = max([await milliseconds(suspend(cluster, admin, f"user{number}")) for number in range(5)])
        cursor = (await admin.ok("GET", f"/users?limit={min(1000, options.users // 2)}"))["next_cursor"]
        results = {}
        for path in [
            "/users",
            f"/users?cursor={cursor}",
            "/users?query=user",
            "/users?query=mull",
            "/users?query=lee+ann",
            "/users?query=nobody",
            "/users/user0",
            "/groups",
            "/groups?query=nothing",
            "/invites",
            "/reports",
            "/audit",
        ]:
            times = [await milliseconds(admin.ok("GET", path)) for _ in range(20)]
            results[path] = {"p50_ms": quantile(times, 0.5), "max_ms": max(times)}
        figures("admin_lists", **vars(options), suspension_ms=suspension, lists=results)
        check(suspension < 1000, "a suspension reaches every node within a second", suspension)
        goal(all(each["p50_ms"] < TARGET_MS for each in results.values()), f"every list takes under {TARGET_MS} ms")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--users", type=int, default=100_000)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--partitions", type=int, default=64)
    arguments = parser.parse_args()
    main(lambda: measure(arguments), 1800)
