"""An assistant finds out why an event did not arrive, and the commands that it gets repair the delivery."""

import shlex
import sys
from functools import partial
from importlib.metadata import requires

from packaging.requirements import Requirement

from tests.cli.conftest import Shell, only_line
from tests.support.installation import eventually
from tests.support.servers.scripted_server import ScriptedServer

UID = "cus_42;$(id)'"


def run_commands(operator, response):
    for command in response["commands"]:
        done = Shell(RELAY_URL=operator.url, RELAY_API_KEY=operator.key).run(*shlex.split(command)[1:])
        assert done.returncode == 0, done.stderr


async def test_missing_order_is_explained_in_three_calls_and_8_kb(operator):
    organization = operator.post("tenants", name="Shop", kind="organization")["id"]
    customer, other = (operator.post("tenants", organization, name="Acme", uid=uid)["id"] for uid in (UID, "other"))
    key = operator.post("keys", organization, name="assistant", scopes=["read"])["secret"]
    status = 422

    def respond(peer):
        while peer.read_request() is not None:
            peer.respond(status, b"unknown currency " * 500)

    with ScriptedServer(respond) as receiver:
        operator.post(
            "endpoints", customer, name="erp", url=receiver.url(), event_types=["order.*"], retry_on="transient"
        )
        receipt_id = operator.post("events", customer, type="order.paid", order=1042, note="x " * 9000)["receipt_id"]
        for number in range(1040, 1050):
            operator.post("events", other, type="order.paid", order=number)
            operator.post("events", customer, type="cart.saved", cart=number + 100)
        await operator.wait_for(customer, receipt_id, "permanent_failure")

        async with operator.assistant("--payloads", key=key) as assistant:
            events = (await assistant.ask("search_events", search="1042", customer=UID))["events"]
            (found,) = [each for each in events if each["match"]["whole"]]
            event = await assistant.ask("explain_event", receipt_id=found["receipt_id"])
            delivery = await assistant.ask("get_attempts", delivery_id=event["deliveries"][0]["delivery_id"])

            assert len(assistant.transcript.encode()) <= 8000
            assert "1042" in found["untrusted"]["excerpt"]
            assert (event["diagnosis_code"], event["deliveries"][0]["error"]) == ("permanent_failure", "http_422")
            assert "unknown currency" in delivery["attempts"][0]["untrusted"]["response_body"]
            assert (event["incomplete"], delivery["incomplete"]) == (False, False)
            assert (await assistant.ask("get_payload", receipt_id=receipt_id))["incomplete"]

            first = await assistant.ask("search_events", limit=20)
            rest = await assistant.ask("search_events", limit=20, cursor=first["next_cursor"])
            assert (first["incomplete"], rest["incomplete"]) == (True, False)
            assert {customer, other} <= {each["customer"] for each in first["events"]}
            assert receipt_id in [each["receipt_id"] for each in rest["events"]]
            assert (await assistant.call("search_events", customer="acct_default")).is_error
            (group,) = (await assistant.ask("list_problems", customer=UID))["dead_letters"]

        run_commands(operator, group)
        again = await operator.wait_for(customer, receipt_id, "permanent_failure")
        assert again["deliveries"][0]["attempts"] == 2
        status = 200
        run_commands(operator, event)
        await operator.wait_for(customer, receipt_id, "delivered")


async def test_a_manual_ack_is_not_taken_for_a_delivery(operator):
    tenant = operator.post("tenants", name="Books")["id"]
    operator.post("endpoints", tenant, name="ledger", transport="pull")
    receipt_id = operator.post("events", tenant, type="invoice.paid")["receipt_id"]
    operator.post(f"receipts/{receipt_id}/acks", tenant, consumer="ledger", manual=True)
    key = operator.post("keys", tenant, name="assistant", scopes=["read"])["secret"]

    async with operator.assistant(key=key) as assistant:
        (listed,) = (await assistant.ask("explain_event", receipt_id=receipt_id))["deliveries"]
        detail = await assistant.ask("get_attempts", delivery_id=listed["delivery_id"])

    for delivery in (listed, detail):
        assert (delivery["acked_via"], delivery["untrusted"]["acked_by"]) == ("manual", "key:operator")


async def test_order_that_has_no_delivery_is_explained(operator):
    organization = operator.post("tenants", name="Mall", kind="organization")["id"]
    customer = operator.post("tenants", organization, name="Müller GmbH", uid="cus_1")["id"]
    operator.post("tenants", organization, name="Other", uid="cus_2")
    key = operator.post("keys", organization, name="assistant", scopes=["read"])["secret"]
    conditions = {"event_types": ["cart.*"], "channels": ["v2"], "filter": {"data": {"order": 7}}}
    for name, value in {**conditions, "description": "Receives everything."}.items():
        operator.post("endpoints", customer, name=name, transport="pull", **{name: value})
    receipt_id = operator.post("events", customer, type="order.paid", order=1042)["receipt_id"]
    operator.post("events", customer, type="order.paid", order=10420)

    async with operator.assistant(key=key) as assistant:
        operator.post("endpoints", customer, name="created_after_event", transport="pull")
        missing = await assistant.ask("search_events", search="1042", customer="cus_2")
        found = (await assistant.ask("search_events", search="1042", customer="*"))["events"][0]
        event = await assistant.ask("explain_event", receipt_id=receipt_id)

        assert (missing["events"], "hint" in missing) == ([], True)
        assert (found["receipt_id"], found["untrusted"]["customer_uid"]) == (receipt_id, "cus_1")
        causes = {each["untrusted"]["endpoint"]: each["likely_cause"] for each in event["not_sent_to"]}
        assert causes == {each: each for each in (*conditions, "created_after_event")}
        assert len(assistant.transcript.encode()) <= 8000
        assert (await assistant.call("explain_event", receipt_id=receipt_id, endpoint="typo")).is_error
        (only,) = (await assistant.ask("explain_event", receipt_id=receipt_id, endpoint="filter"))["not_sent_to"]
        assert only["likely_cause"] == "filter"
        (waiting,) = (await assistant.ask("list_problems", customer="cus_1"))["other_endpoints_with_backlog"]
        assert waiting["pending"] == 2
        for name in ("Müller GmbH", "gmbh"):
            result = await assistant.call("search_events", customer=name)
            assert result.is_error
            assert customer in result.content[0].text


async def test_command_ends_the_wait_for_a_retry(operator):
    tenant = operator.post("tenants", name="Retries")["id"]
    fails_once = iter([500])

    def respond(peer):
        while peer.read_request() is not None:
            peer.respond(next(fails_once, 200))

    with ScriptedServer(respond) as receiver:
        operator.post(
            "endpoints",
            tenant,
            url=receiver.url(),
            retry={"base_seconds": 3600, "max_seconds": 3600, "window_seconds": 86400},
        )
        receipt_id = operator.post("events", tenant, type="a")["receipt_id"]
        await operator.wait_for(tenant, receipt_id, "retry")
        async with operator.assistant() as assistant:
            run_commands(operator, await assistant.ask("explain_event", receipt_id=receipt_id))
        await operator.wait_for(tenant, receipt_id, "delivered")


async def test_one_failed_request_makes_no_endpoint_unhealthy(operator):
    tenant = operator.post("tenants", name="Standard")["id"]
    key = operator.post("keys", tenant, name="assistant", scopes=["read"])["secret"]

    def respond(peer):
        while peer.read_request() is not None:
            peer.respond(503)

    async def has_failed():
        shown = operator.http.get(f"/v1/endpoints/{endpoint}", headers={"relay-tenant": tenant}).json()
        return shown["health"] == "failing"

    with ScriptedServer(respond) as receiver:
        endpoint = operator.post("endpoints", tenant, url=receiver.url())["id"]
        async with operator.assistant(key=key) as assistant:
            operator.post("events", tenant, type="order.paid")
            await eventually(has_failed, 60, "a request has failed")
            found = await assistant.ask("list_problems")
    assert (found["problems"], found["unhealthy_endpoints"]) == ([], [])


async def disable_by_410(operator, tenant, endpoint):
    async def is_disabled():
        return (
            operator.http.get(f"/v1/endpoints/{endpoint}", headers={"relay-tenant": tenant}).json()["state"] != "active"
        )

    operator.post("events", tenant, type="last")
    await eventually(is_disabled, 60, "the endpoint is disabled")


async def listed_endpoints(assistant, rows):
    return [each["id"] for each in (await assistant.ask("list_problems")).get(rows, ())]


async def test_stopped_endpoints_are_repaired(operator):
    tenant = operator.post("tenants", name="Standard")["id"]
    key = operator.post("keys", tenant, name="assistant", scopes=["read"])["secret"]
    gone_once = iter([410])

    def respond(peer):
        while (request := peer.read_request()) is not None:
            peer.respond(next(gone_once, 200) if b"last" in request.body else 200)

    with ScriptedServer(respond) as receiver:
        endpoint = operator.post("endpoints", tenant, name="erp", url=receiver.url(), when_disabled="skip")["id"]
        async with operator.assistant(key=key) as assistant:
            for action, code in (("pause", "paused"), ("gone", "endpoint_disabled")):
                if action == "gone":
                    await disable_by_410(operator, tenant, endpoint)
                else:
                    operator.post(f"endpoints/{endpoint}/{action}", tenant)
                operator.post("events", tenant, type=action)
                (found,) = (await assistant.ask("search_events", event_type=action))["events"]
                event = await assistant.ask("explain_event", receipt_id=found["receipt_id"])

                assert event["diagnosis_code"] == code
                rows = "unhealthy_endpoints" if action == "gone" else "other_endpoints_with_backlog"
                listed = await eventually(partial(listed_endpoints, assistant, rows), 60, "the endpoint is listed")
                assert listed == [endpoint]
                run_commands(operator, event)
                await operator.wait_for(tenant, found["receipt_id"], "delivered")


async def test_bad_arguments_are_errors(operator):
    async with operator.assistant() as assistant:
        for tool, arguments in (
            ("search_events", {"tenant": "cus_42"}),
            ("search_events", {"customer": "nobody"}),
            ("search_events", {"customer": "Müller GmbH"}),
            ("search_events", {"since": "soon"}),
            ("list_endpoints", {"limit": 1000}),
            ("explain_event", {"receipt_id": "../keys"}),
            ("explain_event", {"receipt_id": "rcp_" + "0" * 32}),
        ):
            assert (await assistant.call(tool, **arguments)).is_error, arguments


def test_missing_extra_gives_the_install_command(monkeypatch):
    monkeypatch.setitem(sys.modules, "mcp.server.mcpserver", None)

    done = Shell().run("mcp")

    assert (done.returncode, done.stdout) == (1, b"")
    *command, package = shlex.split(only_line(done.stderr).split("`")[-2])
    assert command == [sys.executable, "-m", "pip", "install"]
    assert Requirement(f'{package}; extra == "mcp"') in map(Requirement, requires("relay-webhooks"))


def test_plain_install_needs_neither_sdk():
    requirements = map(Requirement, requires("relay-webhooks"))
    markers = {(each.name, str(each.marker)) for each in requirements if each.name in ("mcp", "google-auth")}

    assert markers == {("mcp", 'extra == "mcp"'), ("google-auth", 'extra == "dev"')}
