"""Reads and writes, and what makes their response in an outage right."""

import json
import re

from checks import poll
from documented_api import Request, is_partial

COMPARED_HEADERS = ("Content-Type", "Upload-Offset")


def has(request, text=""):
    """A condition: the request succeeds, and its body or its lowercased headers contain the text."""

    async def holds(_=None):
        answer = await request.settle()
        return answer.status < 400 and text in answer.text + str(answer.headers).lower()

    return holds


def omits(request, text):
    async def holds(_=None):
        return text not in (await request.succeed()).text

    return holds


def gets(request, status):
    async def holds(_=None):
        return (await request.settle()).status == status

    return holds


def using(condition):
    """A condition that depends on the response to the write."""

    async def holds(answer=None):
        return answer is not None and await condition(answer)()

    return holds


def without(value, names):
    if isinstance(value, dict):
        return {name: without(each, names) for name, each in value.items() if name not in names}
    return [without(each, names) for each in value] if isinstance(value, list) else value


class Call:
    """`given` is a request that prepares the data. Only a call that `writes` can have an unknown outcome."""

    def __init__(self, request: Request, given: Request | None, writes: bool):
        self.request, self.given, self.writes = request, given, writes
        self.answer = None

    @property
    def outcome(self):
        answer = self.answer
        if answer.status == 503 and (answer.code == "unavailable" or answer.json is None):
            return "unavailable"
        if answer.status == 504 and self.writes:
            return "unavailable"
        return "partial" if is_partial(answer) else "complete"


class Read(Call):
    """The healthy response has `status` and contains `text`. `varying` names fields that differ at every call."""

    def __init__(self, request, text="", *, given=None, status=200, varying=(), writes=False):
        super().__init__(request, given, writes)
        self.text, self.status, self.varying = text, status, varying

    def content(self, answer):
        lines = answer.text.splitlines()
        if "json" in answer.headers.get_content_type():
            lines = [without(json.loads(line), self.varying) for line in lines]
        return answer.status, lines, [answer.headers[name] for name in COMPARED_HEADERS]

    async def healthy(self):
        async def probe():
            answer = await self.request.settle()
            assert answer.status == self.status and self.text in answer.text, answer
            return answer

        return await poll(f"the healthy response contains {self.text!r}", 30, probe, every=0.3)

    async def before(self):
        self.earlier = await self.healthy()

    async def judge(self):
        async def catches_up():
            later = self.content(await self.healthy())
            assert later == found, f"a healthy cluster gives {later}"
            return True

        # Lists follow a write or a restart with a delay, so a healthy response may be the outdated one.
        if self.outcome == "complete" and (found := self.content(self.answer)) != self.content(self.earlier):
            await poll(f"a healthy cluster gives {found}", 30, catches_up, every=0.3)


class Presence(Read):
    """A connected user's `last_seen` advances, so it must lie between those of the healthy responses."""

    def __init__(self, request):
        super().__init__(request, '"online"', varying=["last_seen"])

    async def judge(self):
        await super().judge()
        if self.outcome == "complete":
            answers = self.earlier, self.answer, await self.healthy()
            times = [int(time) for answer in answers for time in re.findall(r'"last_seen":(\d+)', answer.text)]
            assert len(times) == len(answers) and times == sorted(times), answers


class CatchUp(Read):
    """A poll or a stream may deliver a message later, but must not claim with `sync_done` that there is none."""

    @property
    def outcome(self):
        return "partial" if self.answer.status == 200 and "sync_done" not in self.answer.text else super().outcome

    def content(self, answer):
        return answer.status, self.text in answer.text


class Write(Call):
    """`effect` must hold after a success, whose response contains `text`. After an error, a retry must succeed.

    A request that `is_single_use` cannot be retried, because it carries a one-time code.
    """

    def __init__(self, request, effect, text="", *, given=None, is_single_use=False):
        super().__init__(request, given, writes=True)
        self.effect, self.text, self.is_single_use = effect, text, is_single_use

    async def before(self):
        assert not await self.effect(), "the effect is there before the write"

    async def judge(self):
        answer = self.answer
        if self.outcome == "unavailable":
            if self.is_single_use:
                return
            answer = await self.request.settle()
            # The failed attempt may have taken effect, and some writes then refuse a repetition.
            if answer.status >= 400:
                await poll(f"the attempt before {answer} took effect", 30, self.effect, every=0.3)
                return
        assert answer.status < 400 and (self.text in answer.text or is_partial(answer)), f"got {answer}"
        await poll(f"the effect of {answer} is there", 30, lambda: self.effect(answer), every=0.3)
