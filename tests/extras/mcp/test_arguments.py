"""An assistant's usual spelling gives the intended query, and an ambiguous one gives an error."""

UNSET = (None, "", [])
SAME = [
    *(({name: value}, {}) for name in ("state", "limit", "since", "cursor", "source", "search") for value in UNSET),
    *(({"state": value}, {}) for value in (" ", "null", "None", "ALL", "[]")),
    ({"since": "null", "cursor": "undefined", "limit": "null"}, {}),
    *(({"state": value}, {"state": "pending"}) for value in ("Pending", " PENDING ", ["pending"], '["pending"]')),
    *(({"limit": value}, {"limit": 1}) for value in ("1", 1.0, " 1 ")),
    ({"search": 1042}, {"search": "1042"}),
    ({"eventType": '["order.paid"]'}, {"event_type": "order.paid"}),
]
REJECTED = [
    {"state": "dead"},
    {"state": False},
    {"state": ["failed", "pending"]},
    {"source": '["a", "b"]'},
    {"limit": "all"},
    {"limit": 1.5},
    {"since": 20260101},
    {"search": 10.50},
    {"search": 2**53 + 1},
    {"search": False},
    {"customer": "null"},
    {"event_type": "a", "eventType": "b"},
    {"status": "failed"},
]


async def test_spellings(operator):
    tenant = operator.post("tenants", name="Spellings")["id"]
    endpoint = operator.post("endpoints", tenant, url="http://127.0.0.1:1/", event_types=["order.*"])
    operator.post(f"endpoints/{endpoint['id']}/pause", tenant)
    paid = operator.post("events", tenant, type="order.paid", order=1042)["receipt_id"]
    noted = operator.post("events", tenant, type="note.added", text="null")["receipt_id"]
    key = operator.post("keys", tenant, name="assistant", scopes=["read"])["secret"]

    async with operator.assistant(key=key) as assistant:

        async def search(arguments):
            return [found["receipt_id"] for found in (await assistant.ask("search_events", **arguments))["events"]]

        assert (await search({}), await search({"state": "pending"})) == ([noted, paid], [paid])
        for usual, exact in SAME:
            assert await search(usual) == await search(exact), usual
        assert await search({"search": "null"}) == [noted]
        for arguments in REJECTED:
            assert (await assistant.call("search_events", **arguments)).is_error, arguments
        assert (await assistant.ask("explain_event", receiptId=f" {paid} "))["receipt_id"] == paid
        assert (await assistant.ask("list_endpoints", state="Active"))["endpoints"] == []


async def test_search_explains_an_empty_period(operator):
    tenant = operator.post("tenants", name="Periods")["id"]
    key = operator.post("keys", tenant, name="assistant", scopes=["read"])["secret"]
    async with operator.assistant(key=key) as assistant:

        async def hint(until):
            return (await assistant.ask("search_events", since="2026-03-02", until=until))["hint"]

        for until in ("2026-03-02", "2026-03-01", "2026-03-02T01:00:00+01:00"):
            assert "since" in await hint(until), until
        assert "until" in await hint("2026-03-03")
        assert "until" not in await hint("2026-03-02T00:00:01Z")
