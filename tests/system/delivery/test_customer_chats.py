"""An organization's script for its customers' chats, with a real gateway and dispatcher and simulated platforms."""

import json
import shlex
from dataclasses import dataclass
from itertools import count

import httpx
import pytest

from tests.support.doc_blocks import block
from tests.support.installation import NO_CA_CONTEXT, Installation, Service, api, eventually
from tests.support.servers.receiver import Receiver
from tests.system.conftest import LONG_TIMEOUTS, shared_installation

GUIDE = "docs/guides/chats.md"
ORGANIZATION = "acct_acme"
TOKEN = "aB3-_xY0aB3-_xY0aB3-_xY0"
INVOICE = {"number": "A-17", "email": "payer@example.com"}
DEADLINE = 60.0
_numbers = count(1000)


def script(statement: str) -> str:
    return f"function handler(webhook) {{ {statement}; return webhook; }}"


SHARED, OWN = script("webhook.payload = 'shared'"), script("webhook.payload = 'own'")


@dataclass
class Acme:
    """An organization, and the one customer that a test uses."""

    installation: Installation
    gateway: Service
    platform: Receiver
    customer: str = ORGANIZATION

    def request(self, method, path, body=None, *, tenant=None, **headers):
        with api(self.gateway) as client:
            return client.request(method, path, json=body, headers={"relay-tenant": tenant or self.customer, **headers})

    def call(self, method, path, body=None, **options):
        response = self.request(method, path, body, **options)
        assert response.is_success, response.text
        return response.json()

    def share(self, code):
        return self.call("PATCH", f"/v1/tenants/{ORGANIZATION}", {"chat_transformation": code}, tenant=ORGANIZATION)

    def add_chat(self, transport="slack", tenant=None, **fields):
        """Return a new chat's path in the API, and its path on the platform."""
        number = next(_numbers)
        url, name = (f"slack://T1/B{number}", f"B{number}") if transport == "slack" else (f"discord://{number}", number)
        body = {"url": url, "secret": TOKEN, "event_types": ["invoice.paid"], "burst": 20, **fields}
        return f"/v1/endpoints/{self.call('POST', '/v1/endpoints', body, tenant=tenant)['id']}", f"/{transport}/{name}"

    def publish(self, tenant=None):
        return self.call("POST", "/v1/events", INVOICE, tenant=tenant, **{"relay-event-type": "invoice.paid"})

    async def wait(self, accepted, states=("delivered",), tenant=None):
        """Wait until each of the event's deliveries has one of these states, and return its receipt."""

        async def settled():
            receipt = self.call("GET", f"/v1/receipts/{accepted['receipt_id']}", tenant=tenant)
            return receipt if all(each["state"] in states for each in receipt["deliveries"]) else None

        return await eventually(settled, DEADLINE, f"the deliveries are {states}")

    def texts(self, chat):
        response = httpx.get(self.platform.url(chat), trust_env=False, verify=NO_CA_CONTEXT, timeout=DEADLINE)
        return [message["text"] for message in response.json()["data"]]


@pytest.fixture(scope="module")
def organization(chat_platform, request):
    chats = {"RELAY_DISCORD_URL": chat_platform.url("/api"), "RELAY_SLACK_URL": chat_platform.url("")}
    for installation in shared_installation(request, LONG_TIMEOUTS | chats):
        operator = installation.run("keys", "create", "ops", "--local", "--scope", "operator", "--json")
        gateway = installation.gateway()
        gateway.api_key = json.loads(operator.stdout)["secret"]
        installation.environment |= {"RELAY_URL": gateway.url, "RELAY_API_KEY": gateway.api_key}
        assert installation.dispatcher().started
        acme = Acme(installation, gateway, chat_platform)
        new = {"id": ORGANIZATION, "name": "Acme", "kind": "organization"}
        acme.call("POST", "/v1/tenants", new, tenant="acct_default")
        yield acme


@pytest.fixture
def acme(organization):
    organization.share(None)
    new = {"name": "Ada", "uid": f"ada{next(_numbers)}"}
    organization.customer = organization.call("POST", "/v1/tenants", new, tenant=ORGANIZATION)["id"]
    return organization


async def test_guides_script_writes_the_messages_of_existing_chats_only(acme):
    (_, slack), (_, discord) = acme.add_chat("slack"), acme.add_chat("discord")
    acme.call("POST", "/v1/endpoints", {"url": acme.platform.url("/ok")})
    await acme.wait(acme.publish())  # The dispatcher has now cached the endpoints.
    (acme.installation.directory / "chat.js").write_text(block(GUIDE, r"function handler(webhook) { // For every").text)
    result = acme.installation.run(*shlex.split(block(GUIDE, "relay admin tenants update").text)[1:])
    assert result.returncode == 0, result.stderr
    receipt = await acme.wait(acme.publish())
    assert acme.texts(slack)[1:] == ["Invoice *A-17* was paid"]
    assert acme.texts(discord)[1:] == ["Invoice **A-17** was paid"]
    details = [acme.call("GET", f"/v1/deliveries/{each['id']}") for each in receipt["deliveries"]]
    assert sorted(bool(each["attempts"][0]["transformation"]) for each in details) == [False, True, True]

    result = acme.installation.run("admin", "tenants", "update", ORGANIZATION, "--chat-transformation-file", "none")
    assert result.returncode == 0, result.stderr
    await acme.wait(acme.publish())
    assert INVOICE["email"] in acme.texts(slack)[2]


async def test_waiting_delivery_uses_the_latest_script(acme):
    acme.share(OWN)
    path, chat = acme.add_chat()
    await acme.wait(acme.publish())
    acme.call("POST", f"{path}/pause", {})
    accepted = acme.publish()
    acme.share(SHARED)
    acme.call("POST", f"{path}/resume", {})
    await acme.wait(accepted)
    assert acme.texts(chat) == ["own", "shared"]


async def test_attempt_shows_the_organization_what_its_current_script_wrote(acme):
    acme.share(SHARED)
    acme.add_chat()
    (delivery,) = (await acme.wait(acme.publish()))["deliveries"]
    key = acme.call("POST", "/v1/keys", {"name": "ada", "scopes": ["admin"]})["secret"]

    def shown(**headers):
        run = acme.call("GET", f"/v1/deliveries/{delivery['id']}", **headers)["attempts"][0]["transformation"]
        return run["verified"], run["output"]

    assert shown() == (True, '"shared"')
    assert shown(authorization=f"Bearer {key}") == (None, None)
    acme.share(OWN)
    assert shown() == (None, None)


async def test_chats_own_script_wins_unless_it_is_turned_off(acme):
    acme.share(SHARED)
    chats = [acme.add_chat(transformation={"code": OWN, "enabled": enabled})[1] for enabled in (True, False)]
    await acme.wait(acme.publish())
    assert [acme.texts(chat) for chat in chats] == [["own"], ["shared"]]


async def test_organizations_own_chat_does_not_use_the_script(acme):
    acme.share(SHARED)
    _, chat = acme.add_chat(tenant=ORGANIZATION)
    await acme.wait(acme.publish(ORGANIZATION), tenant=ORGANIZATION)
    assert INVOICE["email"] in acme.texts(chat)[0]


async def test_script_runs_for_an_example_but_not_for_relays_own_test(acme):
    acme.share(SHARED)
    acme.call("PUT", "/v1/event-types/invoice.paid", {"example": INVOICE}, tenant=ORGANIZATION)
    path, chat = acme.add_chat()
    await acme.wait(acme.call("POST", f"{path}/test", {"type": "invoice.paid"}))
    await acme.wait(acme.call("POST", f"{path}/test", {}))
    assert [text.partition("\n")[0] for text in acme.texts(chat)] == ["shared", "relay.test"]


async def test_failure_is_the_organizations_to_read_and_to_repair(acme):
    acme.share(script("throw new Error('private words')"))
    path, chat = acme.add_chat()
    accepted = acme.publish()
    (delivery,) = (await acme.wait(accepted, ["dead"]))["deliveries"]
    assert acme.texts(chat) == []
    assert "private words" not in str(acme.call("GET", f"/v1/deliveries/{delivery['id']}"))
    tested = acme.call("POST", f"{path}/transformation/test", {"receipt_id": accepted["receipt_id"]})
    assert "private words" in tested["error"]["message"]
    key = acme.call("POST", "/v1/keys", {"name": "ada", "scopes": ["admin"]})["secret"]
    assert acme.call("POST", f"{path}/dismiss", {"failed": True}, authorization=f"Bearer {key}")["dismissed"] == 0

    (offer,) = acme.share(SHARED)["warnings"]
    result = acme.installation.run(*shlex.split(offer.split("`")[1])[1:], "--yes")
    assert result.returncode == 0, result.stderr
    await acme.wait(accepted)
    assert acme.texts(chat) == ["shared"]


def test_configuration_file_includes_the_script_and_the_export_keeps_it(acme):
    code = block(GUIDE, "function handler(webhook) { // For every").text
    directory = acme.installation.directory
    (directory / "chat.js").write_text(code)
    (directory / "relay.yaml").write_text("settings:\n  chat_transformation: {file: chat.js}\n")

    def relay(*arguments):
        result = acme.installation.run(*arguments, "--tenant", ORGANIZATION)
        assert result.returncode == 0, result.stderr
        return result.stdout

    relay("apply", "relay.yaml")
    (directory / "export.yaml").write_text(relay("export"))
    acme.share(None)
    relay("apply", "export.yaml")
    assert acme.call("GET", f"/v1/tenants/{ORGANIZATION}", tenant=ORGANIZATION)["chat_transformation"] == code
