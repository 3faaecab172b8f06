"""Produce each cause on a running Relay, and read it in the portal. Then repair it, and follow the page's remedy."""

import json
import re
import ssl
from contextlib import ExitStack
from dataclasses import dataclass, field
from functools import partial
from hashlib import md5
from itertools import count

import pytest

from relay.extras.mcp.redaction import OutputRedactor
from relay.wording.causes import cause
from tests.extras.console.harness import text_of, values_of
from tests.extras.portal.customer import JARGON
from tests.extras.portal.scene import Scene, accept
from tests.support.certificates import issue
from tests.support.installation import UNRESOLVABLE_HOST, Installation, eventually, free_port
from tests.support.portal import Portal
from tests.support.servers.scripted_server import ScriptedServer
from tests.support.showcase import RETRY_LATER, WAIT_SECONDS, start_services
from tests.system.conftest import LONG_TIMEOUTS, managed

SETTINGS = LONG_TIMEOUTS | {"RELAY_POLL_SECS": "0.1"}
_customers = count()


@pytest.fixture(scope="module")
def portal(shared_dsn, tmp_path_factory, request):
    installation = Installation(tmp_path_factory.mktemp("causes"), shared_dsn, SETTINGS)
    for running in managed(installation, request):
        yield Portal.create(start_services(running, free_port()))


@pytest.fixture
def scene(portal, tmp_path):
    with ExitStack() as stack:
        # An organization of its own keeps the portal from taking many cases' failures for one outage.
        created = Scene(Portal.create(portal.api), f"customer-{next(_customers)}", stack, tmp_path)
        created.url = stack.enter_context(ScriptedServer(created.serve)).url()
        yield created


def status(code, *headers):
    return lambda peer: peer.respond(code, b"no", *headers)


def hang(peer):
    peer.wait_for_close()


def script(body):
    return {"transformation": {"code": f"function handler(webhook) {{ {body}; return webhook; }}"}}


async def send(scene):
    scene.send()


def restore_url(scene):
    scene.change(url=scene.url)


@dataclass
class Case:
    """`causes` and `remedy` are what the event's page must show, and `quote` is part of the delivery's page.

    With `is_listed`, the list of deliveries must name one of the causes too.

    The endpoint has `options`, its receiver has `behavior`, and `produce` sends the event. The repair restores the
    receiver, calls `repair`, and makes `edits` in the endpoint's form.
    """

    causes: list[str]
    remedy: str | None = None
    options: dict = field(default_factory=dict)
    behavior: object = accept
    produce: object = send
    repair: object = None
    edits: dict = field(default_factory=dict)
    quote: str = ""
    is_listed: bool = True


def before(action):
    async def produce(scene):
        scene.act(action)
        scene.send()

    return produce


def after(state, method, path, first=send):
    """Send the event, wait for its delivery's state, and call the API."""

    async def produce(scene):
        await first(scene)
        await scene.until(state)
        url = path.format(endpoint=scene.endpoint, receipt=scene.receipt, delivery=scene.delivery()["id"])
        scene.api.call(method, url, {} if method == "POST" else None)

    return produce


def second_event(state, **headers):
    async def produce(scene):
        scene.send(**headers)
        await scene.until(state)
        scene.send(**headers)

    return produce


def at_url(url):
    async def produce(scene):
        scene.change(url=url(scene))
        scene.send()

    return produce


def tls_server(*names, trusted=False, wants_certificate=False):
    async def produce(scene):
        certificate = issue(scene.directory, *names)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate.certificate, certificate.key)
        if wants_certificate:
            context.verify_mode = ssl.CERT_REQUIRED
            # With TLS 1.3, the request races with the server's alert, and may meet a reset instead.
            context.maximum_version = ssl.TLSVersion.TLSv1_2
        server = scene.stack.enter_context(ScriptedServer(scene.serve, tls=context))
        scene.change(url=server.url(), tls={"ca": certificate.ca_file.read_text()} if trusted else None)
        scene.send()

    return produce


def without_tls(scene):
    server = scene.stack.enter_context(ScriptedServer(lambda peer: peer.respond(400)))
    return f"https://127.0.0.1:{server.port}/"


def drop_tls(scene):
    scene.change(url=scene.url, tls=None)


async def in_another_channel(scene):
    scene.send(relay_channels="v1")


async def beside_another_endpoint(scene):
    scene.api.endpoint("other", scene.url)
    scene.send()


async def before_the_endpoint(scene):
    scene.api.call("DELETE", f"/v1/endpoints/{scene.endpoint}")
    scene.send()
    scene.create()


async def skipped_then_erased(scene):
    await before("disable")(scene)
    scene.act("resume")
    scene.api.call("DELETE", f"/v1/receipts/{scene.receipt}/payload")


async def event_canceled(scene):
    scene.send()
    scene.portal.api.call("POST", "/v1/receipts/cancel", {"receipt_ids": [scene.receipt]})


async def disabled_by_time(scene):
    scene.send()

    async def is_disabled():
        return scene.api.call("GET", f"/v1/endpoints/{scene.endpoint}")["state"] == "disabled"

    await eventually(is_disabled, WAIT_SECONDS, "the endpoint is disabled")


async def replaced(scene):
    older = scene.send(relay_ordering_key="a")
    scene.send(relay_ordering_key="a")
    scene.receipt = older


async def discarded(scene):
    scene.send()
    await scene.until("dead")
    scene.api.call("POST", "/v1/dead-letters/discard", {"receipt_id": scene.receipt})


async def behind_open_breaker(scene):
    for _ in range(3):
        scene.send()
        await scene.until("retrying")
    scene.send()


async def with_bad_oauth2_secret(scene):
    def deny(peer):
        while peer.read_request():
            peer.respond(401, b'{"error": "invalid_client"}')

    token_url = scene.stack.enter_context(ScriptedServer(deny)).url("/token")
    scene.change(oauth2={"token_url": token_url, "client_id": "shop", "client_secret": "not-the-secret"})
    scene.send()


def stop_dispatchers(scene):
    for service in scene.api.installation.services:
        if service.name.startswith("dispatcher") and service.is_running():
            service.stop()


def restart_dispatcher(scene, **settings):
    stop_dispatchers(scene)
    assert scene.api.installation.dispatcher(**settings).started


async def with_default_egress(scene):
    restart_dispatcher(scene, allow_private_endpoints="false")
    scene.stack.callback(restart_dispatcher, scene)
    scene.send()


async def without_dispatcher(scene):
    stop_dispatchers(scene)
    scene.stack.callback(restart_dispatcher, scene)
    await scene.api.installation.fetch("update heartbeats set reported_at = reported_at - interval '1 minute'")
    scene.send()


async def without_ack(scene):
    """Skip all but the last of the sends, and then its deadline."""
    scene.send()
    update = (
        "update deliveries set generation = 11, received_at = now() - interval '1 day'"
        " where id = $1::text::uuid and received_at is not null returning id"
    )
    delivery = scene.delivery()["id"]
    await eventually(partial(scene.api.installation.fetch, update, delivery), WAIT_SECONDS, "the 2xx is recorded")


async def with_crashed_consumer(scene):
    scene.send()
    assert scene.act("receive", {"visibility_seconds": 1})["data"]


def on_aws(url, payload):
    async def produce(scene):
        scene.api.call("DELETE", f"/v1/endpoints/{scene.endpoint}")
        keys = {"access_key_id": "id", "secret_access_key": "secret", "endpoint_url": scene.url.removesuffix("/hook")}
        scene.create(url=url, aws=keys)
        scene.send(payload, content_type="application/octet-stream", relay_event_type="order.paid")

    return produce


def deny_access(peer):
    peer.respond(403, b'{"__type": "com.amazonaws.sqs#AccessDenied", "message": "not authorized"}')


def confirm_messages(scene):
    def confirm(peer):
        scene.accepted.append(scene.receipt)
        peer.respond(200, json.dumps({"MessageId": "1", "MD5OfMessageBody": md5(b"text").hexdigest()}).encode())  # noqa: S324 - SQS uses MD5

    scene.behavior = confirm


def unreachable(error, produce, repair=restore_url, quote=""):
    return Case([error, "exhausted"], "resend", produce=produce, repair=repair, quote=quote)


def slow(case):
    return pytest.param(case, marks=pytest.mark.slow)


EUROS = {"filter": {"data": {"currency": "EUR"}}}
SKIP, HOLD = {"when_disabled": "skip"}, {"when_disabled": "hold"}
PULL = {"transport": "pull"}
BY_KEY = {"ordering": "key"}
RETRIES = {"retry": RETRY_LATER}
DELAYED = {"delay_seconds": 3600}
APPS_SCRIPT = b"Location: https://script.googleusercontent.com/macros/echo?user_content_key=abc"
QUEUE = "sqs://eu-west-1/123456789012/orders"
LISTED_AS = {"behind_dead_letter": "order"}
SIGN_IN = b"Location: https://accounts.google.com/ServiceLogin"


def remove_script(scene):
    scene.change(transformation=None)


CASES = {
    "mistyped type": Case(["event_types"], "edit", {"event_types": ["order.payed"]}, edits={"event_types": "order.*"}),
    "other channel": Case(
        ["channels"], "edit", {"channels": ["v2"]}, produce=in_another_channel, edits={"channels": "v1"}
    ),
    "no channel": Case(["channels"], "edit", {"channels": ["v2"]}, edits={"channels": ""}),
    "filter": Case(["filter"], "edit", EUROS, edits={"filter": ""}),
    "filtered while another endpoint gets it": Case(
        ["filter"], "edit", EUROS, produce=beside_another_endpoint, edits={"filter": ""}, is_listed=False
    ),
    "created later": Case(["created_after_event"], "replay", produce=before_the_endpoint),
    "endpoint deleted": Case(
        ["endpoint_removed"], options=DELAYED, produce=after("scheduled", "DELETE", "/v1/endpoints/{endpoint}")
    ),
    "script cancels": slow(
        Case(["canceled_by_script"], "resend", script("webhook.cancel = true"), repair=remove_script)
    ),
    "script error": Case(
        ["transformation_failed"], "resend", script("throw new Error('oops')"), repair=remove_script, quote="oops"
    ),
    "script timeout": slow(Case(["transformation_failed"], "resend", script("while (true) {}"), repair=remove_script)),
    "paused": Case(["paused"], "resume", produce=before("pause")),
    "paused past the maximum age": slow(
        Case(
            ["too_old"],
            "resume",
            {"max_age_seconds": 1},
            produce=before("pause"),
            repair=partial(Scene.change, max_age_seconds=None),
        )
    ),
    "disabled by a person (skip)": Case(["disabled"], "enable", SKIP, produce=before("disable")),
    "disabled by a person (hold)": Case(["held_while_disabled"], "enable", HOLD, produce=before("disable")),
    "disabled by 410": Case(["http_410", "permanent_failure"], "recover", behavior=status(410)),
    "held after 410": Case(["held_while_disabled"], "recover", HOLD, status(410), second_event("dead")),
    "skipped after 410": Case(["endpoint_disabled"], "recover", SKIP, status(410), second_event("dead")),
    "disabled by time": slow(
        Case(
            ["http_500", "endpoint_disabled"],
            "recover",
            SKIP | {"disable_after_seconds": 1, "retry": {"base_seconds": 2, "max_seconds": 2, "max_attempts": 9}},
            status(500),
            disabled_by_time,
        )
    ),
    "endpoint behind a dead letter": Case(
        ["behind_dead_letter"], "open_earlier", {"ordering": "endpoint"}, status(400), second_event("dead")
    ),
    "key behind a dead letter": Case(
        ["behind_dead_letter"], "open_earlier", BY_KEY, status(400), second_event("dead", relay_ordering_key="a")
    ),
    "key behind a retry": Case(
        ["order"], None, BY_KEY | RETRIES, status(500), second_event("retrying", relay_ordering_key="a")
    ),
    "delay": Case(["scheduled"], options=DELAYED, is_listed=False),
    "replaced": Case(["superseded"], options=BY_KEY | {"delay_seconds": 2, "latest_only": True}, produce=replaced),
    "maximum age": slow(
        Case(
            ["http_500", "too_old"],
            "resend",
            RETRIES | {"max_age_seconds": 3},
            status(500),
            repair=partial(Scene.change, max_age_seconds=None),
        )
    ),
    "maximum age without a consumer": slow(
        Case(["too_old"], "resend", PULL | {"max_age_seconds": 1}, repair=partial(Scene.change, max_age_seconds=3600))
    ),
    "canceled": Case(
        ["canceled"], "resend", RETRIES, status(500), after("retrying", "POST", "/v1/deliveries/{delivery}/cancel")
    ),
    "event canceled": Case(["event_canceled"], options=DELAYED, produce=event_canceled),
    "discarded": Case(["http_400", "exhausted", "discarded"], "resend", {}, status(400), discarded),
    "discarded after 410": Case(["http_410", "permanent_failure", "discarded"], "enable", {}, status(410), discarded),
    "erased": Case(["erased"], options=DELAYED, produce=after("scheduled", "DELETE", "/v1/receipts/{receipt}/payload")),
    "skipped then erased": Case(["disabled"], options=SKIP, produce=skipped_then_erased),
    "retry": Case(["http_503", "retry"], "resend", RETRIES, status(503)),
    "breaker": Case(["breaker"], "resend", RETRIES | {"breaker_holds": "all"}, status(500), behind_open_breaker),
    "rate limit": Case(
        ["rate_limit"], options={"rate_per_second": 0.01, "burst": 1}, produce=second_event("delivered")
    ),
    "concurrency limit": Case(["endpoint_concurrency"], None, {"max_in_flight": 1}, hang, second_event("pending")),
    "Retry-After": Case(["retry_after"], None, RETRIES, status(429, b"Retry-After: 3600"), second_event("retrying")),
    "blocked address": slow(
        Case(["refused_url", "refused"], "resend", produce=with_default_egress, repair=restart_dispatcher)
    ),
    "no dispatcher": slow(Case(["no_dispatcher"], produce=without_dispatcher, is_listed=False)),
    "SQS denies access": slow(
        Case(
            ["misconfigured", "exhausted"],
            "resend",
            {},
            deny_access,
            on_aws(QUEUE, b"text"),
            confirm_messages,
            quote="AccessDenied",
        )
    ),
    "dns": unreachable("dns_failed", at_url(lambda _: f"http://{UNRESOLVABLE_HOST}/")),
    "connection refused": unreachable("connect_refused", at_url(lambda _: f"http://127.0.0.1:{free_port()}/")),
    "TLS handshake": unreachable("tls_failed", at_url(without_tls)),
    "untrusted certificate": unreachable("tls_certificate", tls_server("127.0.0.1"), quote="issuer"),
    "certificate for another host": unreachable(
        "tls_certificate", tls_server("example.com", trusted=True), drop_tls, quote="subject name"
    ),
    "client certificate required": unreachable(
        "tls_failed", tls_server("127.0.0.1", trusted=True, wants_certificate=True), drop_tls, "handshake failure"
    ),
    "OAuth2": unreachable(
        "oauth2_failed", with_bad_oauth2_secret, partial(Scene.change, oauth2=None), "invalid_client"
    ),
    "redirect": Case(["http_302", "exhausted"], "resend", behavior=status(302, SIGN_IN)),
    "Apps Script": Case(["apps_script", "exhausted"], behavior=status(302, APPS_SCRIPT)),
    **{
        f"HTTP {code}": Case([f"http_{code}", "exhausted"], "resend", behavior=status(code))
        for code in (400, 401, 404, 413, 500)
    },
    "HTTP 400 without retries": Case(
        ["http_400", "permanent_failure"], "resend", {"retry_on": "transient"}, status(400)
    ),
    "reset": Case(["reset", "exhausted"], "resend", behavior=lambda peer: peer.reset()),
    "timeout": Case(
        ["total_timeout", "exhausted"],
        "resend",
        {"timeout_seconds": 1},
        hang,
        repair=partial(Scene.change, timeout_seconds=None),
        quote="milliseconds",
    ),
    "missing ack": slow(
        Case(
            ["http_2xx", "exhausted"],
            "resend",
            {"ack": "explicit"},
            status(200),
            without_ack,
            partial(Scene.change, ack="response"),
        )
    ),
    "idle consumer": Case(["awaiting_consumer"], options=PULL, is_listed=False),
    "expired lease": slow(Case(["lease_expired", "exhausted"], "resend", PULL, produce=with_crashed_consumer)),
    "SNS cannot carry it": slow(
        Case(["message_unsupported", "permanent_failure"], produce=on_aws("sns://eu-west-1/123456789012/a", b"\xff"))
    ),
}


async def read_outcome(scene, causes):
    """Wait until the event's page gives these causes for the endpoint, and return that part of it."""
    shown = []

    async def has_causes():
        markup = scene.outcome()
        shown[:] = values_of(markup, "data-cause")
        return shown == causes and markup

    try:
        return await eventually(has_causes, WAIT_SECONDS, f"the page gives {causes}")
    except AssertionError as error:
        error.add_note(f"It gives {shown}.")
        raise


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
async def test_portal_gives_the_cause_and_a_remedy_that_works(scene, case):
    scene.behavior = case.behavior
    scene.create(**case.options)
    await case.produce(scene)

    outcome = await read_outcome(scene, case.causes)

    assert values_of(outcome, "data-remedy") == [case.remedy] * bool(case.remedy)
    delivery = scene.delivery()
    notes = scene.open("/deliveries").texts("data-note")
    assert not case.is_listed or set(notes) & {cause(LISTED_AS.get(code, code)).label for code in case.causes}
    if delivery:
        page = scene.open(f"/deliveries/{delivery['id']}")
        assert (page.values("data-cause"), page.values("data-remedy")) == (
            case.causes,
            values_of(outcome, "data-remedy"),
        )
        explanation = " ".join(page.texts('role="status"') + page.texts('id="response"'))
        assert case.quote in explanation
        assert not re.search(r"Relay|RELAY_|127\.0\.0\.1", explanation)
    assert not JARGON.search(text_of(outcome))
    if case.remedy is None:
        return

    scene.behavior = accept
    if case.repair:
        case.repair(scene)
    scene.follow(outcome, **case.edits)
    if case.remedy in ("edit", "resume", "enable") and "data-remedy" in (second_step := scene.outcome()):
        scene.follow(second_step)
    if case.options.get("transport") == "pull":
        (pulled,) = scene.act("receive", {"wait_seconds": 20})["data"]
        assert pulled["receipt_id"] == scene.receipt
    else:
        await scene.until("delivered")
        assert scene.receipt in scene.accepted


async def test_endpoint_pages_say_why_events_wait(scene):
    scene.behavior = status(429, b"Retry-After: 3600")
    scene.create(**RETRIES)
    await second_event("retrying")(scene)
    page = scene.open(f"/endpoints/{scene.endpoint}")
    assert ("http_429" in page.values("data-cause"), "advice" in page.values("id")) == (True, False)
    assert "retry_after" in page.values("data-cause")
    assert scene.open("/").values("data-wait") == ["retry_after"]


async def test_endpoint_page_gives_the_particulars_of_its_last_error(scene):
    scene.behavior = status(302, APPS_SCRIPT)
    scene.create()
    scene.send()
    await scene.until("dead")
    page = scene.open(f"/endpoints/{scene.endpoint}")
    assert (page.values("data-cause"), "advice" in page.values("id")) == (["apps_script"], False)
    assert not [link for link in page.values("href") if link.endswith("/recover")]
    assert "success statuses" in scene.api.call("GET", f"/v1/receipts/{scene.receipt}")["diagnosis"]["text"]


async def test_mcp_withholds_the_receivers_words_from_a_diagnosis(scene):
    scene.behavior = lambda peer: peer.respond(400, b'private") private ("private')
    scene.create()
    scene.send()
    await scene.until("dead")
    text = scene.api.call("GET", f"/v1/receipts/{scene.receipt}")["diagnosis"]["text"]
    shown = OutputRedactor(None, payloads=False).diagnosis(text)
    assert ("private" in text, "private" in shown, cause("http_400").operator in shown) == (True, False, True)


async def test_futile_failure_can_be_resent_once_the_endpoint_has_changed(scene):
    scene.behavior = status(302, APPS_SCRIPT)
    scene.create(ordering="endpoint")
    await second_event("dead")(scene)
    scene.behavior = accept
    scene.change(url=f"{scene.url}/moved")
    scene.follow(await read_outcome(scene, ["behind_dead_letter"]))
    await scene.until("delivered")


async def test_error_from_a_later_release_can_be_resent(scene):
    scene.behavior = status(500)
    scene.create()
    scene.send()
    await read_outcome(scene, ["http_500", "exhausted"])
    await scene.api.installation.fetch(
        "update delivery_attempts set status_code = null, error_class = 'newer' where delivery_id = $1::text::uuid",
        scene.delivery()["id"],
    )
    assert values_of(await read_outcome(scene, ["newer", "exhausted"]), "data-remedy") == ["resend"]


async def test_replaced_delivery_can_be_resent(scene):
    scene.create(**BY_KEY, delay_seconds=2, latest_only=True)
    await replaced(scene)
    await scene.until("replaced")
    path = f"{scene.portal.base}/deliveries/{scene.delivery()['id']}"
    assert f"{path}/resend" in scene.open(path).values("action")


async def test_retrying_delivery_keeps_its_cause_without_its_attempts(scene):
    scene.behavior = status(503)
    scene.create(**RETRIES)
    scene.send()
    await read_outcome(scene, ["http_503", "retry"])
    delete = "delete from delivery_attempts where delivery_id = $1::text::uuid returning attempt"
    assert await scene.api.installation.fetch(delete, scene.delivery()["id"])
    assert values_of(scene.outcome(), "data-cause") == ["http_503", "retry"]


async def test_endpoint_that_got_earlier_events_is_silent_only_since_its_change(scene):
    scene.create()
    scene.send()
    scene.change(event_types=["order.payed"])
    scene.send()
    assert "data-since-change" in scene.open(f"/endpoints/{scene.endpoint}").markup
