"""Each problem of a source opens with its cause, and ends with a notice when it is fixed or the source is deleted."""

from datetime import timedelta

import pytest

from relay.domain.notices.notice import Kind
from relay.domain.notices.rejections import ProducerError
from relay.store.notices.summary import ProblemReader
from tests.extras.notices.team import team
from tests.services.sources.management import SOURCES, SUBJECT, authenticate, create_source, patch
from tests.services.sources.rejections import fix, mistyped, retry, send
from tests.support.certificates import ClientCA
from tests.support.credentials import bearer
from tests.support.producers import certificate_header, pass_minutes, publish
from tests.support.vendor_requests import source_fields, vendor_secret

__all__ = ["team"]

FAILING, RECOVERED = "producer_failing", "producer_recovered"


class Scene:
    """One source with one problem. `open_*` causes it, and returns the function that fixes it."""

    def __init__(self, harness, team, directory):
        self.harness, self.team, self.directory, self.source = harness, team, directory, None

    async def hear(self, minutes=0):
        await pass_minutes(self.harness, minutes)
        return [heard.removeprefix("chat ") for heard in await self.team.hear()]

    async def listed(self):
        await pass_minutes(self.harness, 0)
        return [each.cause or each.kind for each in (await ProblemReader(self.harness.database).read(None)).problems]

    async def delete(self):
        assert (await self.harness.send("DELETE", f"{SOURCES}/{self.source['id']}")).status == 204

    async def application(self, **fields):
        self.source = await create_source(self.harness, **{"auth": ["bearer"]} | fields)
        return bearer(self.source["secret"]) if self.source.get("secret") else None

    async def fail(self, status, *headers, **options):
        assert [await publish(self.harness, *headers, **options) for _ in range(5)] == [status] * 5

    def succeeding(self, *headers, **options):
        async def repair():
            await pass_minutes(self.harness, 61)
            assert await publish(self.harness, *headers, **options) == 202
            await pass_minutes(self.harness, 3)

        return repair

    async def open_auth_failed(self):
        await self.application(auth=["hmac"])
        await self.fail(401, signed_with="old")
        return self.succeeding(signed_with=self.source["secret"])

    async def open_revoked_key(self):
        await self.application()
        old, new = [await self.harness.credentials.key("ingest", source="billing") for _ in range(2)]
        assert await publish(self.harness, bearer(old.secret)) == 202
        (listed,) = [each for each in (await self.harness.get("/v1/keys")).json()["data"] if each["name"] == old.name]
        assert (await self.harness.send("DELETE", f"/v1/keys/{listed['id']}")).status == 204
        await self.fail(401, bearer(old.secret))
        self.revoked = old
        return self.succeeding(bearer(new.secret))

    async def open_key_expired(self):
        await self.application()
        old = await self.harness.credentials.key("ingest", source="billing")
        await self.harness.sql("update keys set expires_at = now() where name = $1", old.name)
        await self.harness.sql("update versions set credentials = credentials + 1")
        await self.fail(401, bearer(old.secret))
        return self.succeeding(bearer((await self.harness.credentials.key("ingest", source="billing")).secret))

    async def open_type_forbidden(self):
        await self.fail(403, await self.application(event_types=["shipment.*"]))
        return lambda: patch(self.harness, self.source, event_types=["shipment.*", "invoice.*"])

    async def open_schema(self):
        key = await self.application()
        assert (await self.harness.send("PUT", "/v1/schemas/invoice.paid/v1", {"required": ["total"]})).status == 201
        await self.fail(422, key)
        return lambda: pass_minutes(self.harness, 26 * 60)

    async def open_certificate_expiring(self):
        authority = ClientCA(self.directory)
        await self.application(auth=["mtls"], certificate_subject=SUBJECT)
        assert await publish(self.harness, certificate_header(authority, days_old=87, days_left=3)) == 202
        return self.succeeding(certificate_header(authority, days_old=1, days_left=89))

    async def open_source_silent(self):
        key = await self.application(expect_every_seconds=3600)
        await pass_minutes(self.harness, 61)
        return lambda: publish(self.harness, key)

    async def open_source_rejecting(self, count=3):
        await self.harness.create(name="handler", event_types=["github.*"])
        self.source = await mistyped(self.harness)
        assert [await send(self.harness, self.source, b'{"n": %d}' % n) for n in range(count)] == [401] * count

        async def repair():
            await fix(self.harness, self.source)
            assert await retry(self.harness, self.source) == {"accepted": count}

        return repair

    async def open_unrouted_events(self):
        self.source = await create_source(self.harness, "github", **source_fields("github"))
        assert await send(self.harness, self.source) < 300
        return lambda: self.harness.create(name="handler", event_types=["github.*"])


# The listed cause or kind, and the kinds of the first and the last notice.
PROBLEMS = {
    "auth_failed": ("auth_failed", FAILING, RECOVERED),
    "revoked_key": ("auth_failed", FAILING, RECOVERED),
    "key_expired": ("key_expired", FAILING, RECOVERED),
    "type_forbidden": ("type_forbidden", FAILING, RECOVERED),
    "schema": ("schema", FAILING, RECOVERED),
    "certificate_expiring": ("certificate_expiring", FAILING, RECOVERED),
    "source_silent": ("source_silent", "source_silent", "source_resumed"),
    "source_rejecting": ("source_rejecting", "source_rejecting", "source_accepting"),
    "unrouted_events": ("unrouted_events", "unrouted_events", "unrouted_events_cleared"),
}


@pytest.fixture
async def scene(harness, team, tmp_path):
    await authenticate(harness)
    await team.subscribe()
    await harness.create(name="ledger", event_types=["invoice.*", "shipment.*"])
    return Scene(harness, team, tmp_path)


def test_every_problem_has_a_case():
    of_sources = {kind for kind in Kind if kind.startswith("source_")}
    assert of_sources <= {kind for _, *kinds in PROBLEMS.values() for kind in kinds}
    # Missing channels need an organization with default channels. `test_missed_types` has one.
    assert set(ProducerError) - PROBLEMS.keys() == {ProducerError.NO_CHANNELS, ProducerError.NO_DEFAULT_CHANNEL}


@pytest.mark.parametrize("is_fixed", [True, False], ids=["fixed", "deleted"])
@pytest.mark.parametrize("name", PROBLEMS)
async def test_the_notices_follow_the_facts(scene, name, is_fixed):
    listed, start, end = PROBLEMS[name]
    repair = await getattr(scene, f"open_{name}")()
    assert (await scene.hear(3), await scene.listed()) == ([start], [listed])
    if is_fixed:
        await repair()
        assert (await scene.listed(), await scene.hear()) == ([], [end])
        assert "Deleting" not in scene.team.notice["text"]
    await scene.delete()
    assert (await scene.listed(), await scene.hear()) == ([], [] if is_fixed else [end])
    if not is_fixed:
        assert "was deleted" in scene.team.notice["text"]
        assert scene.source["id"] not in scene.team.notice["text"] + scene.team.notice["url"]
    assert await scene.hear(48 * 60) == []


@pytest.mark.parametrize("cause", [each for each in ProducerError if each is not ProducerError.KEY_EXPIRED])
async def test_errors_that_are_stored_after_the_deletion_open_nothing(scene, harness, cause):
    await scene.application(auth=["mtls"], certificate_subject=SUBJECT)
    await scene.delete()
    await harness.sql("select record_producer_errors('acct_default', 'billing', $1, 'a', 50)", cause)
    assert await harness.count("producer_errors p where is_failing_producer(p)") == 0


async def test_a_new_source_of_the_same_name_starts_without_the_problem(scene):
    await scene.open_auth_failed()
    assert await scene.listed() == ["auth_failed"]
    await scene.delete()
    await scene.application(auth=["hmac"])
    assert await publish(scene.harness, signed_with="old") == 401
    assert await scene.listed() == []
    await scene.fail(401, signed_with="old")
    assert await scene.listed() == ["auth_failed"]


@pytest.mark.parametrize(
    ("patterns", "is_open"),
    [(None, False), (["*"], False), (["*.paid"], False), (["invoice.paid"], False), (["invoice_paid"], True),
     (["invoice.paid.*"], True), (["invoice"], True)],
)  # fmt: skip
async def test_a_forbidden_type_ends_exactly_when_the_gateway_accepts_it(scene, patterns, is_open):
    await scene.open_type_forbidden()
    await patch(scene.harness, scene.source, event_types=patterns)
    assert bool(await scene.listed()) is is_open
    assert await publish(scene.harness, bearer(scene.source["secret"])) == (403 if is_open else 202)


async def test_the_notice_names_the_revoked_key(scene):
    await scene.open_revoked_key()
    assert await scene.hear(2) == [FAILING]
    assert all(fact in scene.team.notice["text"] for fact in ("5 requests", scene.revoked.name, "is revoked"))


@pytest.mark.parametrize(("days", "counted"), [(6, 10), (8, 5)])
async def test_a_revoked_key_names_its_source_for_a_week(scene, harness, days, counted):
    await scene.open_revoked_key()
    await harness.sql("update keys set revoked_at = revoked_at - $1::interval", timedelta(days=days))
    await harness.sql("delete from cache_changes")  # The gateway loads everything, as after a restart.
    await create_source(harness, "other", auth=["bearer"])
    await scene.fail(401, bearer(scene.revoked.secret))
    await harness.producers.flush()
    assert [tuple(row) for row in await harness.sql("select events from producer_errors")] == [(counted,)]


async def test_a_closing_notice_counts_the_strays_that_are_still_kept(scene, harness):
    await scene.open_source_rejecting(4)
    for body in (b'{"stray": 1}', b'{"stray": 2}'):
        assert await send(harness, scene.source, body, secret=vendor_secret("github", "other")) == 401
    assert await scene.hear(3) == ["source_rejecting"]
    await fix(harness, scene.source)
    assert await retry(harness, scene.source) == {"accepted": 4, "rejected": 2}
    assert (await scene.hear(), await scene.listed()) == (["source_accepting"], [])
    ((expiry,),) = await harness.sql("select min(u.expires_at) from sources s, unrecovered_requests(s) u")
    assert all(fact in scene.team.notice["text"] for fact in ("keeps 2 rejected requests", f"{expiry:%Y-%m-%d}"))
    assert "no rejected requests" not in scene.team.notice["text"]
