"""Tests that forged, replayed, expired, truncated and cross-tenant requests are rejected."""

from __future__ import annotations

import asyncio
import random
import time
from base64 import b64encode
from collections.abc import Iterator
from pathlib import Path

import pytest

from relay.domain.auth.signed_requests import Signed
from relay.domain.endpoints.signing import Signer
from tests.gateway.world import World, event
from tests.support.administration import Made, bearer, signed
from tests.support.asgi import served
from tests.support.certificates import ClientAuthority
from tests.support.wire import Wire

OTHER = "acct_other"
AT_ONCE = 20

Headers = list[tuple[str, str]]


async def furnish(world: World) -> dict[str, Made]:
    """Create credentials for two tenants, including revoked and expired ones."""
    made = {
        "admin": await world.credentials.key("admin"),
        "ingest": await world.credentials.key("ingest"),
        "read": await world.credentials.key("read"),
        "revoked": await world.credentials.key("ingest"),
        "hmac": await world.credentials.source("hmac", name="signer"),
        "both": await world.credentials.source("bearer", "hmac", name="both"),
        "removed": await world.credentials.source("bearer", name="removed"),
        "mesh": await world.credentials.source("mtls", name="mesh", subject="mesh.example.com"),
        "bearer and mesh": await world.credentials.source("bearer", "mtls", name="two", subject="two.example.com"),
        "signer and mesh": await world.credentials.source("hmac", "mtls", name="three", subject="three.example.com"),
    }
    await world.credentials.tenant(OTHER)
    made["theirs"] = await world.credentials.source("hmac", name="theirs", tenant=OTHER)
    made["their key"] = await world.credentials.key("ingest", tenant=OTHER)
    made["over"] = made["hmac"]
    made["hmac"] = await world.credentials.rotate(made["hmac"], overlap_seconds=0.0)
    await world.credentials.revoke(made["revoked"])
    await world.credentials.remove(made["removed"])
    return made


def certificates(folder: Path) -> dict[str, tuple[str, str]]:
    """Return a proxy header with each source's valid certificate. Any client can forge such a header."""
    authority = ClientAuthority(folder)
    ders = {name: authority.issue(f"{name}.example.com").der for name in ("mesh", "two", "three")}
    return {name: ("Client-Cert", f":{b64encode(der).decode()}:") for name, der in ders.items()}


def forgeries(
    chance: random.Random,
    made: dict[str, Made],
    captured: tuple[bytes, Headers],
    shown: dict[str, tuple[str, str]],
) -> list[tuple[bytes, Headers]]:
    """Return one request of each kind that the gateway must reject."""
    body = event(n=chance.random())
    now = time.time()
    right = signed("signer", made["hmac"].secret, body)
    guess = "rlk_" + "".join(chance.choices("abcXYZ019-_", k=43))
    known = made["ingest"].secret
    place = chance.randrange(len(known))
    altered = known[:place] + ("A" if known[place] != "A" else "B") + known[place + 1 :]
    return [
        (body, []),
        (body, [bearer(guess)]),
        (body, [bearer(known[: chance.randrange(len(known))])]),
        (body, [bearer(altered)]),
        (body, [bearer(made["revoked"].secret)]),
        (body, [bearer(made["removed"].secret)]),
        (body, [bearer(made["read"].secret)]),
        (body, [bearer(made["hmac"].secret)]),
        (body, [bearer(known), ("Relay-Tenant", OTHER)]),
        (body, [bearer(made["their key"].secret), ("Relay-Tenant", "acct_default")]),
        (body, [bearer(made["their key"].secret), *right]),
        (body, [bearer(made["both"].secret)]),
        (body, signed("both", made["both"].secret, body)),
        (body, signed("signer", made["over"].secret, body)),
        (body, signed("signer", made["theirs"].secret, body)),
        (body, signed("theirs", made["hmac"].secret, body)),
        (body, signed("nobody", made["hmac"].secret, body)),
        (body, signed("signer", made["hmac"].secret, body, at=now - chance.randrange(310, 10**6))),
        (body, signed("signer", made["hmac"].secret, body, at=now + chance.randrange(310, 10**6))),
        (body[: chance.randrange(len(body))], right),
        (body + b" ", right),
        (body, [right[0], right[1], ("Relay-Signature", right[2][1][: chance.randrange(5, 60)])]),
        (body, [right[0], ("Relay-Timestamp", str(int(now) + 1)), right[2]]),
        (body, [*right, ("Relay-Tenant", OTHER)]),
        # These certificates come from neither a TLS handshake nor a trusted proxy.
        (body, [shown["mesh"]]),
        (body, [("X-Forwarded-Client-Cert", f"Cert={shown['mesh'][1]}")]),
        (body, [("X-SSL-Client-S-DN", "CN=mesh.example.com"), ("X-SSL-Client-Verify", "SUCCESS")]),
        (body, [shown["two"], bearer(made["bearer and mesh"].secret)]),
        (body, [shown["mesh"], bearer(made["bearer and mesh"].secret)]),
        (body, [bearer(made["bearer and mesh"].secret)]),
        (body, [shown["three"], *signed("three", made["signer and mesh"].secret, body)]),
        (body, signed("three", made["signer and mesh"].secret, body)),
        (body, [shown["mesh"], bearer(guess)]),
        # These replay an accepted request with another idempotency key or type.
        (captured[0], [*captured[1], ("Idempotency-Key", f"k{chance.random()}")]),
        (captured[0], [*captured[1], ("Relay-Event-Type", f"t{chance.randrange(1000)}")]),
    ]


def lines(body: bytes, headers: Headers) -> bytes:
    """Serialize the request as HTTP/1.1."""
    head = "".join(f"{name}: {value}\r\n" for name, value in headers)
    return (
        f"POST /v1/events HTTP/1.1\r\nhost: relay\r\ncontent-type: application/json\r\n"
        f"content-length: {len(body)}\r\n{head}\r\n"
    ).encode() + body


@pytest.mark.parametrize("rounds", [5, pytest.param(300, marks=pytest.mark.slow)])
async def test_forged_requests_are_all_refused_and_nothing_is_stored(world: World, tmp_path: Path, rounds: int) -> None:
    made, shown = await furnish(world), certificates(tmp_path)
    body = event(captured=True)
    captured = (body, signed("signer", made["hmac"].secret, body))
    assert (await world.post(body, *captured[1])).status == 202
    chance = random.Random(7)
    requests = [each for _ in range(rounds) for each in forgeries(chance, made, captured, shown)]
    left = iter(requests)
    statuses: dict[int, int] = {}

    async def send_all(host: str, port: int, left: Iterator[tuple[bytes, Headers]]) -> None:
        for body, headers in left:
            async with await Wire.connect(f"http://{host}:{port}") as wire:
                status = (await wire.ask(lines(body, headers))).status
            statuses[status] = statuses.get(status, 0) + 1

    async with served(world.gateway.routes["/v1/events"]) as (host, port):
        await asyncio.gather(*(send_all(host, port, left) for _ in range(AT_ONCE)))
    assert statuses.keys() == {401, 403}
    assert sum(statuses.values()) == len(requests)
    tables = ("journal", "receipts", "idempotency_keys", "signed_requests")
    assert [await world.count(table) for table in tables] == [1] * 4


async def test_a_refusal_takes_the_same_work_whichever_keys_there_are(
    world: World, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A nearly correct key costs as much as a random one, and a known source as much as an unknown one."""
    compared: list[str] = []
    holds = Signed.holds

    def counted(signed: Signed, signer: Signer, body: bytes) -> bool:
        compared.append(kind)
        return holds(signed, signer, body)

    monkeypatch.setattr(Signed, "holds", counted)
    made = await furnish(world)
    known, body = made["ingest"].secret, event()
    kinds: dict[str, Headers] = {
        "almost": [bearer(known[:-1] + ("A" if known[-1] != "A" else "B"))],
        "nothing like it": [bearer("rlk_" + "z" * 43)],
        "a source": signed("signer", "w" * 40, body),
        "no source": signed("sinner", "w" * 40, body),
    }
    for kind, headers in kinds.items():
        assert (await world.post(body, *headers)).status == 401, kind
    work = {kind: compared.count(kind) for kind in kinds}
    assert work == {"almost": 0, "nothing like it": 0, "a source": 2, "no source": 2}
