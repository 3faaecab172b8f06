"""Unusual but valid input is accepted, stored and delivered unchanged."""

from tests.support.installation import add_endpoint, api, post
from tests.support.servers.receiver import Receiver
from tests.system.conftest import SharedRelay

DEADLINE = 60.0

BODIES: dict[str, bytes] = {
    "a number outside the float range": b'{"type": "odd.one", "n": 1e400}',
    "an integer of 5,000 digits": b'{"type": "odd.one", "n": ' + b"9" * 5_000 + b"}",
    "a duplicate key": b'{"type": "odd.one", "a": 1, "a": 2}',
    "a duplicate type": b'{"type": "odd.two", "type": "odd.one"}',
    "a whole-number float": b'{"type": "odd.one", "n": 1.0, "m": 1.10, "z": -0.0}',
    "more digits than a float has": b'{"type": "odd.one", "n": 0.1000000000000000055511151231257827}',
    "an integer beyond float precision": b'{"type": "odd.one", "n": 9007199254740993}',
    "an escaped zero character": b'{"type": "odd.one", "s": "\\u0000"}',
    "a lone surrogate": b'{"type": "odd.one", "s": "\\ud800"}',
    "a lone surrogate as a key": b'{"type": "odd.one", "\\ud800": "\\udc00\\ud800"}',
    "escapes in the type's name": b'{"t\\u0079pe": "odd.one"}',
    "a character outside the BMP": '{"type": "odd.one", "s": "😀 e\u0301 \u202e"}'.encode(),
    "unusual whitespace": b' \t\r\n{ "type"\n:\t"odd.one" } \n\n',
    "a long string": b'{"type": "odd.one", "s": "' + b"x" * 500_000 + b'"}',
    "deep nesting": b'{"type": "odd.one", "d": ' + b"[" * 20_000 + b"]" * 20_000 + b"}",
}


async def test_unusual_json_is_stored_and_delivered_byte_for_byte(running: SharedRelay, receiver: Receiver) -> None:
    """Numbers are not rounded and lone surrogates are not replaced, although a JSON parser might do either."""
    gateway = running.gateway
    add_endpoint(gateway, receiver.url(), event_types=["odd.one"])
    for name, body in BODIES.items():
        response = post(gateway, body)
        assert response.status_code == 202, (name, response.text)
        with api(gateway) as client:
            assert client.get(f"/v1/receipts/{response.json()['receipt_id']}/payload").content == body, name
    await running.wait_until_delivered(len(BODIES), DEADLINE)
    assert sorted(receiver.bodies()) == sorted(BODIES.values())


async def test_any_content_type_is_accepted_with_a_type_header(running: SharedRelay, receiver: Receiver) -> None:
    gateway = running.gateway
    add_endpoint(gateway, receiver.url())
    sent = {
        "application/octet-stream": bytes(range(256)) * 8,
        "text/plain; charset=latin-1": b"caf\xe9",
        "image/png": b"",
    }
    for content_type, body in sent.items():
        response = post(gateway, body, content_type=content_type, relay_event_type="odd.bytes")
        assert response.status_code == 202, response.text
    await running.wait_until_delivered(len(sent), DEADLINE)
    arrived = {
        next(value for name, value in arrival.headers if name.lower() == "content-type"): arrival.body
        for arrival in receiver.received()
    }
    assert arrived == sent
