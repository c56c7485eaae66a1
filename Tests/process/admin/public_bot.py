"""The manual's helpdesk bot on a server made by `martlet setup`. This is a story of `guides`:

Tests/process/run guides --story helpdesk
"""

import json
import re
import textwrap

import helpdesk
from checks import equal
from going_public import NAME
from lost_servers import sign_up
from manual_hosts import Hosts, sections
from services import eventually, public_server

CURL = f'curl -fsS -H "Authorization: Bearer $(cat ann.token)" https://{NAME}/v1'


async def answers_a_person(hosts: Hosts) -> None:
    _, server = await public_server(hosts)
    [command] = re.findall(r"^    sudo martlet bot create .*", sections("integrations")["Bots"], re.MULTILINE)
    printed = server.run(textwrap.dedent(command))
    [token], [secret] = re.findall(r"martlet_a_\S+", printed), re.findall(r"whsec_\S+", printed)
    server.write("/root/helpdesk.py", helpdesk.program())
    server.run(f"systemd-run -E SERVER=https://{NAME} -E TOKEN={token} -E SECRET={secret} python3 /root/helpdesk.py")

    server.write("/root/ann.token", sign_up(server, "Ann")["token"])
    [bot] = json.loads(server.run(f"{CURL}/users?query=help"))["users"]
    equal((bot["name"], bot["bot"]), ("Helpdesk", True), "a person finds the bot")
    question = {"client_message_id": "1", "recipient_type": "user", "recipient_id": bot["user_id"]}
    body = json.dumps(question | {"message_type": "text", "content": "No coffee"})
    sent = json.loads(server.run(f'{CURL}/messages -d "$BODY"', BODY=body))
    history = f"{CURL}/conversations/{sent['conversation_id']}/messages"
    await eventually(server, f"{history} | grep 'look into this: No coffee'", "the bot answers")
