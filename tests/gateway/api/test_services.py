"""The rules that hold when use cases are called directly, without HTTP."""

import importlib
import inspect
import pkgutil

import pytest
from msgspec import structs

from relay import extras, services
from relay.domain.auth.credentials import Scope
from relay.extras.config_files.services.service import apply_config
from relay.services import Client, ingest
from relay.services.audit import AuditQuery, list_audit
from relay.services.catalog.schemas import put_schema
from relay.services.context import UseCase
from relay.services.endpoints.models import EndpointNew
from relay.services.endpoints.service import create_endpoint
from relay.services.parsing import parse_body
from relay.services.publisher import NewEvent
from relay.web.auth.caller import ANONYMOUS
from relay.web.errors import ProblemError
from tests.gateway.api.harness import MAX_BODY_BYTES, URL


@pytest.fixture
def client(harness):
    return Client(harness.api.state.deps, ANONYMOUS)


async def test_every_use_case_rejects_a_caller_without_its_scope(client):
    found = [*pkgutil.walk_packages(services.__path__, "relay.services.")]
    found += pkgutil.walk_packages(extras.__path__, "relay.extras.")
    modules = [importlib.import_module(module.name) for module in found if ".services" in module.name]
    use_cases = [each for module in modules for _, each in inspect.getmembers(module) if isinstance(each, UseCase)]
    assert create_endpoint in use_cases
    assert apply_config in use_cases
    for use_case in use_cases:
        caller = structs.replace(
            ANONYMOUS, scopes=frozenset(Scope) - {use_case.scope, *use_case.permission.alternatives}
        )
        with pytest.raises(ProblemError) as raised:
            await use_case(structs.replace(client, caller=caller))
        assert raised.value.problem.code == "scope_missing"


async def test_direct_change_is_audited(client):
    created = await create_endpoint(client, EndpointNew(url=URL))
    (entry,) = (await list_audit(client, AuditQuery())).data
    assert (entry.actor, entry.subject) == ("anonymous", created.value.id)


def test_parse_body_reports_json_pointers():
    with pytest.raises(ProblemError) as raised:
        parse_body(EndpointNew, {"url": URL, "retry": {"max_attempts": 0}})
    assert [error.pointer for error in raised.value.problem.errors] == ["/retry/max_attempts"]


async def test_publish_routes_an_event_once_per_key(harness, client):
    await harness.create(name="ledger")
    event = NewEvent("invoice.paid", b"{}", idempotency_key="invoice-1")
    first, second = await ingest.publish(client, event), await ingest.publish(client, event)
    assert [delivery.consumer for delivery in first.result.deliveries] == ["ledger"]
    assert (first.replayed, second.replayed, second.result) == (False, True, first.result)


@pytest.mark.parametrize(
    ("event", "code"),
    [
        (NewEvent("invoice.paid", b"{}"), "schema_violation"),
        (NewEvent("not a type", b"{}"), "malformed"),
        (NewEvent("invoice.sent", b" " * (MAX_BODY_BYTES + 1)), "payload_too_large"),
    ],
    ids=["schema", "type", "size"],
)
async def test_publish_rejects_an_invalid_event(harness, client, event, code):
    await put_schema(client, "invoice.paid", "v1", b'{"required": ["amount"]}')
    with pytest.raises(ProblemError) as raised:
        await ingest.publish(client, event)
    assert raised.value.problem.code == code
    assert await harness.count("receipts") == 0
