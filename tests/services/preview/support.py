"""Helpers for the tests of previews."""

from relay.services.context import Client
from relay.services.preview.service import preview_changes
from relay.services.preview.trial import PreviewLimits
from relay.web.auth.caller import ANONYMOUS
from tests.gateway.api.harness import DEADLINE, ENDPOINTS

LARGE = {"data": {"amount": {"$gte": 100}}}


def script(statements, **variables):
    return {"code": f"function handler(w) {{ {statements}; return w }}", "variables": variables}


def counts(impact):
    return {name: impact[name] for name in ("checked", "rejected", "removed", "added", "failed") if impact[name]}


async def succeed(harness, method, path, body=None):
    reply = await harness.send(method, path, body)
    assert reply.status < 300, reply
    return reply.body and reply.json()


async def post(harness, *amounts, event_type="invoice.paid"):
    return [await succeed(harness, "POST", "/v1/events", {"type": event_type, "amount": each}) for each in amounts]


async def preview(harness, endpoint, **change):
    return (await succeed(harness, "POST", f"{ENDPOINTS}/{endpoint['id']}/preview", change))["impact"]


async def propose(harness, proposal, **limits):
    client = Client(harness.api.state.deps, ANONYMOUS)
    return (await preview_changes(client, proposal, PreviewLimits(**{"seconds": DEADLINE, **limits}))).model_dump()


async def add_noise(harness, tenant="acct_default"):
    """Hide the tenant's events behind newer receipts."""
    await harness.sql(
        """insert into receipts (id, tenant, journal_day, type, rules_version, expected)
           select (lpad(to_hex((extract(epoch from now()) * 1000)::bigint + n), 12, '0')
                   || rpad('70008', 20, '0'))::uuid,
                  $1, current_date, 'noise', 1, 0
           from generate_series(1, 10001) n""",
        tenant,
    )
