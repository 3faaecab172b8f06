"""A program written for a released client. It prints the client's path and the receipt of a repeatable event."""

import asyncio
import os
import threading
from uuid import uuid4

import psycopg

import relay_client
from relay_client import AsyncRelay, Event, Relay, outbox

URL, DATABASE_URL = os.environ["RELAY_URL"], os.environ["DATABASE_URL"]
seen, stop = [], threading.Event()


async def send_async():
    async with AsyncRelay(URL) as client:
        await client.send("old.sent", 2)


def handle(message):
    seen.append(message.json())
    if len(seen) == 4:
        stop.set()


with Relay(URL) as relay:
    pull = {"transport": "pull", "name": uuid4().hex, "event_types": ["old.*"]}
    endpoint = relay.request("POST", "/v1/endpoints", json=pull)
    relay.send("old.sent", 1, ordering_key="k", subject="é")
    asyncio.run(send_async())
    relay.send_batch([Event("old.sent", 3)])
    with psycopg.connect(DATABASE_URL) as connection:
        outbox.create_table(connection)
        connection.execute("truncate relay_outbox")
        outbox.enqueue(connection, "old.sent", 4)
    assert outbox.forward(DATABASE_URL, relay, once=True) == 1
    relay.consume(endpoint["id"], handle, stop=stop)
    assert sorted(seen) == [1, 2, 3, 4]
    assert endpoint["id"] in [each["id"] for each in relay.paginate("/v1/endpoints", limit=1)]
    repeated = relay.send("repeated", {"é": (1.0, 1e22, None), 2: "\n"}, idempotency_key="across-versions")
    print(relay_client.__file__, repeated.receipt_id, sep="\n")  # noqa: T201 - the test reads it
