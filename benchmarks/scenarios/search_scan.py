"""Follow searches that find nothing to their last page, in payloads of several alphabets and escapings.

The version in AGAINST stores and indexes the events. Each kind of payload fills an equal part of the month.
"""

import json
from datetime import date
from urllib.parse import urlencode

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures, Meter
from benchmarks.receivers import Receivers
from benchmarks.search_index import wait_for_index
from benchmarks.seed import history, orders
from benchmarks.seed.customers import add_customers

STORED, CUSTOMERS, REPEATS, MAX_REQUESTS = 100_000, 1_000, 2, 1_000

_FRENCH = "Livraison prévue à côté de l'église, après le déjeuner. Merci à Zoé et à François."
_JAPANESE = "ご注文ありがとうございます。商品は東京都の倉庫から明日の午前中に発送します。"
_RUSSIAN = "Спасибо за заказ. Посылка будет отправлена завтра утром из Москвы."
_HTML = "<p>Leave the parcel <b>beside the church</b>, after lunch.</p><p>Thanks to Zoe & Francis.</p>"
NOTES = {
    "ASCII": json.dumps("Leave the parcel beside the church, after lunch. Thanks to Zoe and Francis."),
    "accented": json.dumps(_FRENCH, ensure_ascii=False),
    "Japanese": json.dumps(_JAPANESE, ensure_ascii=False),
    "Russian": json.dumps(_RUSSIAN, ensure_ascii=False),
    "escaped accented": json.dumps(_FRENCH),
    "escaped Japanese": json.dumps(_JAPANESE),
    # Go's JSON encoder escapes these three characters.
    "escaped HTML": json.dumps(_HTML).replace("<", r"\u003c").replace(">", r"\u003e").replace("&", r"\u0026"),
}
"""The JSON string that each kind of payload gains."""

TEXTS = {
    "order ID": "ord_7c31e9a04b5d82f6a1c0e473",
    "email address": "kristin.fisk@example.org",
    "accented name": "Hélène Müller",
    "Japanese name": "山田太郎",
    "Russian name": "Иван Петров",
}
DAYS_PER_KIND = orders.DAYS // len(NOTES)

_ADD_NOTE = """
update journal set payload = overlay(payload placing $3::bytea from 2 for 0) where day >= $1 and day < $2
"""


async def seed(relay: Deployment) -> None:
    await relay.start(dispatchers=0)
    await add_customers(relay, relay.count(CUSTOMERS), Receivers(relay).url())
    await orders.fill(relay.sql, relay.count(STORED))
    for kind, note in NOTES.items():
        await relay.monitor.execute(_ADD_NOTE, *_period(kind), f'"note":{note},'.encode())
    await relay.monitor.execute("vacuum full journal")
    await history.finish(relay.monitor)
    relay.start_dispatcher(1)
    await relay.wait_until_ready()
    await wait_for_index(relay)


async def measure(relay: Deployment) -> Figures:
    await relay.migrate(relay.version)
    await relay.start(dispatchers=0)
    figures = {}
    for kind in NOTES:
        since, until = _period(kind)
        events = await relay.monitor.fetchval("select count(*) from journal where day >= $1 and day < $2", since, until)
        await _scan(relay, "warm-up", since, until)
        for name, text in TEXTS.items():
            meter = await Meter.start(relay)
            for _ in range(REPEATS):
                await _scan(relay, text, since, until)
            costs = await meter.per(REPEATS * events, "event")
            figures[f"{kind} payloads, {name}: CPU per event, µs"] = costs["CPU per event, µs"]
    return figures


def _period(kind: str) -> tuple[date, date]:
    """Return the first day of a kind of payload, and the day after its last."""
    age = orders.DAYS - DAYS_PER_KIND * list(NOTES).index(kind)
    return history.days_ago(age), history.days_ago(age - DAYS_PER_KIND)


async def _scan(relay: Deployment, text: str, since: date, until: date) -> None:
    query = {"tenant": "*", "search": text, "since": since, "until": until}
    for _ in range(MAX_REQUESTS):
        page = await relay.call("GET", f"/v1/receipts?{urlencode(query)}")
        if page["data"]:
            raise RuntimeError(f"{text!r} found {page['data'][0]['event_id']}, which does not contain it")
        if page["next_cursor"] is None:
            return
        query["cursor"] = page["next_cursor"]
    raise RuntimeError(f"{text!r} has more than {MAX_REQUESTS:,} pages")
