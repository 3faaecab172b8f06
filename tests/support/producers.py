"""Make an application's source fail in each way that opens a problem."""

import asyncio
import json
from base64 import b64encode
from datetime import timedelta
from itertools import count

from relay.web.auth.certificates import PEER, Peer
from tests.gateway.api.harness import JSON
from tests.services.sources.management import EVENTS, SUBJECT
from tests.support.asgi import call
from tests.support.credentials import signature_headers
from tests.support.notices import pass_time

_numbers = count()


async def publish(harness, *headers, event_type="invoice.paid", signed_with=None, name="billing"):
    """Post a unique event through a trusted proxy, and return the status."""

    async def behind_proxy(scope, receive, send):
        await harness.app(scope | {PEER: Peer(is_proxy=True)}, receive, send)

    body = json.dumps({"type": event_type, "number": next(_numbers)}).encode()
    signature = signature_headers(name, signed_with, body) if signed_with else []
    reply = await call(behind_proxy, "POST", EVENTS, headers=[JSON, *headers, *signature], body=body)
    await asyncio.sleep(0)  # The gateway counts a 401 in the event loop's next turn.
    return reply.status


def certificate_header(authority, *, days_old, days_left):
    """Return the header in which a proxy forwards a new certificate for `SUBJECT`."""
    issued = authority.issue(SUBJECT, begins=-timedelta(days=days_old), ends=timedelta(days=days_left))
    return "Client-Cert", f":{b64encode(issued.der).decode()}:"


async def pass_minutes(harness, minutes):
    """Store the gateway's counters, and move them and the published events into the past."""
    await harness.producers.flush()
    await harness.activity.finish(30)
    duration = timedelta(minutes=minutes)
    await pass_time(harness, duration)
    await harness.sql(
        "update journal set received_at = received_at - $1::interval,"
        " receipt_id = (left(first_id_at(received_at - $1::interval)::text, 13) || substr(receipt_id::text, 14))::uuid"
        " where type <> 'relay.notice'",
        duration,
    )
