"""No tool reveals a secret to an operator's key, or any part of a payload without `--payloads`."""

import base64
import hashlib
import json
import re

import pytest

from relay.transports.registry import CREDENTIALS
from tests.support.certificates import ClientCA
from tests.support.installation import LOOPBACK
from tests.support.servers.pubsub import key_file, key_fragment
from tests.support.servers.scripted_server import ScriptedServer

PRIVATE = "marzipan"
"""A word that only payloads, and the text that quotes them, contain."""

TOOLS = {"list_problems", "search_events", "explain_event", "get_attempts", "list_endpoints", "list_sources"}
NOWHERE = f"{LOOPBACK}:1"


class Secrets(dict):
    """The planted secrets by kind. Reading a new kind generates its value."""

    def __missing__(self, kind):
        return self.setdefault(kind, hashlib.sha256(kind.encode()).hexdigest()[:32])

    def found_in(self, text):
        """Return the kinds of which the text has any 12 consecutive characters."""
        return [kind for kind, value in self.items() if any(each in text for each in re.findall("(?=(.{12}))", value))]


def echoing(secrets):
    def respond(peer):
        while (request := peer.read_request()) is not None:
            if "/oauth" in request.line:
                token = {"access_token": secrets["access token"], "token_type": "Bearer"}
                peer.respond(200, json.dumps(token).encode(), b"Content-Type: application/json")
                continue
            values = [value.split()[-1] for name, value in request.headers if re.search("auth|token", name.lower())]
            body = " ".join([PRIVATE, *values, *re.split("[/?=&]", request.line)])
            peer.respond(400, body.encode(), f"Set-Cookie: session={secrets['cookie']}".encode())

    return respond


def plant_idle_endpoints(post, secrets, directory):
    client = ClientCA(directory).issue("client")
    secrets["TLS key"] = client.key.read_text().splitlines()[2]
    aws = {"access_key_id": "AKIAIOSFODNN7EXAMPLE", "secret_access_key": secrets["AWS key"]}
    tls = {"client_certificate": client.certificate.read_text(), "client_key": client.key.read_text()}
    secrets["Ed25519 key"] = "whsk_" + base64.b64encode(secrets["Ed25519 seed"].encode()).decode()
    secrets["Google key"] = key_fragment()
    endpoints = {
        "pubsub://shop-project/orders": {
            "gcp": {"service_account_key": key_file(), "endpoint_url": f"http://{NOWHERE}"}
        },
        f"http://{NOWHERE}/signed": {"signature": "ed25519", "secret": secrets["Ed25519 key"]},
        "sqs://eu-west-1/123456789012/orders": {"aws": aws | {"endpoint_url": f"http://{NOWHERE}"}},
        f"kafkas://{NOWHERE}/orders": {"login": {"username": "relay", "password": secrets["Kafka password"]}},
        f"amqp://{NOWHERE}/v?exchange=e": {"login": {"username": "relay", "password": secrets["AMQP password"]}},
        f"https://{NOWHERE}/tls": {"tls": tls},
        "telegram://-1001": {"secret": f"1:{secrets['Telegram token']}"},
        "slack://T0123/B0456": {"secret": secrets["Slack token"]},
        "discord://4711": {"secret": secrets["Discord token"]},
    }
    assert set(CREDENTIALS) <= {"oauth2"}.union(*endpoints.values()), "Plant each kind of credential."
    for url, fields in endpoints.items():
        post("endpoints", url=url, event_types=["never"], **fields)


def plant_failing_endpoints(post, secrets, receiver):
    secrets["path of words"] = "open-the-garage-door"
    endpoint = post(
        "endpoints",
        name=f"erp-{secrets['path token']}",
        url=receiver.url(f"/api/webhook/{secrets['path of words']}/{secrets['path token']}?code={secrets['query']}"),
        headers={"X-Auth": secrets["header"]},
        description=secrets["description"],
        metadata={"note": secrets["metadata"]},
        event_types=["echo"],
    )
    secrets["previous signing secret"] = endpoint["secret"]
    secrets["signing secret"] = post(f"endpoints/{endpoint['id']}/rotate-secret")["secret"]
    oauth2 = {"token_url": receiver.url("/oauth"), "client_id": "relay", "client_secret": secrets["client secret"]}
    post("endpoints", name="oauth", url=receiver.url(), oauth2=oauth2, event_types=["oauth"])
    code = """function handler(w) { throw new Error('") ' + w.payload.note + ' ' + w.env.A + ' ' + w.payload.a); }"""
    script = {"code": f"{code} // {secrets['script']}", "variables": {"A": secrets["variable"]}}
    post("endpoints", name="script", url=receiver.url(), transformation=script, event_types=["script"])


def plant_sources(operator, post, secrets, receiver):
    """Return the receipt ID of a vendor's event, whose handler echoes the vendor's token header."""
    secrets["source's secret"] = post("sources", name="app", auth=["hmac"])["secret"]
    secrets["source's URL"] = post("sources", name="form", provider="token")["ingest_url"].rpartition("/")[2]
    secrets["verify token"] = post("sources", name="meta", provider="meta", secret=secrets["app secret"])[
        "verify_token"
    ]
    gitlab = post("sources", name="gitlab", provider="gitlab", secret=secrets["vendor's token"])
    post("endpoints", name="handler", url=receiver.url(), source="gitlab", sign_as_vendor=True)
    rejected, accepted = (
        operator.http.post(
            gitlab["ingest_url"],
            params={"token": secrets["vendor's query"]},
            json={"object_kind": "push", "note": PRIVATE, "order": 1042, "a": secrets["vendor's query"]},
            headers={"X-Gitlab-Token": secrets[kind], "X-Gitlab-Event": "Push Hook"},
        )
        for kind in ("rejected token", "vendor's token")
    )
    assert rejected.is_client_error
    assert accepted.is_success
    return operator.http.get(f"/v1/receipts?source=gitlab&tenant={gitlab['tenant']}").json()["data"][0]["receipt_id"]


@pytest.mark.parametrize("payloads", [False, True])
async def test_no_tool_reveals_a_secret(operator, tmp_path, payloads):
    tenant = operator.post("tenants", name=f"Secrets {payloads}")["id"]
    secrets = Secrets({"operator's key": operator.key})

    def post(path, **body):
        return operator.post(path, tenant, **body)

    with ScriptedServer(echoing(secrets)) as receiver:
        secrets["another key"] = post("keys", name="other", scopes=["admin"])["secret"]
        plant_idle_endpoints(post, secrets, tmp_path)
        plant_failing_endpoints(post, secrets, receiver)
        receipts = [plant_sources(operator, post, secrets, receiver)]
        copied = ("operator's key", "source's URL", "verify token", "query", "signing secret", "Ed25519 key")
        payload = {"a": secrets["another key"], "order": 1042, "note": PRIVATE, "password": secrets["password"]}
        payload["copied"] = [secrets[each] for each in copied]
        receipts += [post("events", type=each, **payload)["receipt_id"] for each in ("echo", "oauth", "script")]
        codes = ("permanent_failure", "transformation_failed", "retry")
        diagnoses = [(await operator.wait_for(tenant, each, *codes))["diagnosis"] for each in receipts]
        sent = secrets.found_in(repr(receiver.requests))
    assert {"header", "access token", "vendor's token", "path token"} <= set(sent)
    assert PRIVATE in repr(diagnoses)
    assert "another key" in secrets.found_in(repr(diagnoses))

    async with operator.assistant(*["--payloads"] * payloads) as assistant:
        tools = (await assistant.client.list_tools()).tools
        assert (await assistant.ask("list_problems", customer=tenant))["dead_letters"]
        for tool in ("list_endpoints", "list_sources"):
            assert not (await assistant.ask(tool, customer=tenant, limit=20))["incomplete"]
        for text in ("1042", secrets["password"][:16]):
            assert (await assistant.ask("search_events", search=text, customer=tenant))["events"]
        for receipt_id in receipts:
            (delivery,) = (await assistant.ask("explain_event", receipt_id=receipt_id))["deliveries"]
            attempts = await assistant.ask("get_attempts", delivery_id=delivery["delivery_id"], limit=20)
            assert (PRIVATE in repr(attempts)) == payloads
            assert (await assistant.call("get_payload", receipt_id=receipt_id)).is_error != payloads

    assert {each.name for each in tools} == (assistant.called if payloads else TOOLS)
    assert all(each.annotations.read_only_hint for each in tools)
    assert secrets.found_in(assistant.transcript) == []
    assert (PRIVATE in assistant.transcript) == payloads
