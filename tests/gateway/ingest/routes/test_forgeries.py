"""Tests that forged, replayed, expired, truncated and cross-tenant requests are rejected."""

import asyncio
import random
import time
from base64 import b64encode
from collections.abc import Iterator
from pathlib import Path

import pytest

from relay.domain.auth.signed_requests import RequestSignature
from relay.domain.endpoints.signing import Signer
from tests.gateway.ingest.harness import Harness, event
from tests.support.asgi import served
from tests.support.certificates import ClientCA
from tests.support.credentials import IssuedCredential, bearer, signature_headers
from tests.support.raw_http import RawConnection

OTHER = "acct_other"
CONCURRENCY = 20

Headers = list[tuple[str, str]]


async def create_credentials(harness: Harness) -> dict[str, IssuedCredential]:
    """Create credentials for two tenants, including revoked and expired ones."""
    credentials = {
        "admin": await harness.credentials.key("admin"),
        "ingest": await harness.credentials.key("ingest"),
        "read": await harness.credentials.key("read"),
        "revoked": await harness.credentials.key("ingest"),
        "hmac": await harness.credentials.source("hmac", name="signer"),
        "both": await harness.credentials.source("bearer", "hmac", name="both"),
        "removed": await harness.credentials.source("bearer", name="removed"),
        "mesh": await harness.credentials.source("mtls", name="mesh", subject="mesh.example.com"),
        "bearer and mesh": await harness.credentials.source("bearer", "mtls", name="two", subject="two.example.com"),
        "signer and mesh": await harness.credentials.source("hmac", "mtls", name="three", subject="three.example.com"),
    }
    await harness.credentials.tenant(OTHER)
    credentials["theirs"] = await harness.credentials.source("hmac", name="theirs", tenant=OTHER)
    credentials["their key"] = await harness.credentials.key("ingest", tenant=OTHER)
    credentials["over"] = credentials["hmac"]
    credentials["hmac"] = await harness.credentials.rotate(credentials["hmac"], overlap_seconds=0.0)
    await harness.credentials.revoke(credentials["revoked"])
    await harness.credentials.remove(credentials["removed"])
    return credentials


def certificates(directory: Path) -> dict[str, tuple[str, str]]:
    """Return a proxy header with each source's valid certificate. Any client can forge such a header."""
    ca = ClientCA(directory)
    ders = {name: ca.issue(f"{name}.example.com").der for name in ("mesh", "two", "three")}
    return {name: ("Client-Cert", f":{b64encode(der).decode()}:") for name, der in ders.items()}


def forgeries(
    rng: random.Random,
    credentials: dict[str, IssuedCredential],
    captured: tuple[bytes, Headers],
    cert_headers: dict[str, tuple[str, str]],
) -> list[tuple[bytes, Headers]]:
    """Return one request of each kind that the gateway must reject."""
    body = event(n=rng.random())
    now = time.time()
    valid = signature_headers("signer", credentials["hmac"].secret, body)
    guess = "rlk_" + "".join(rng.choices("abcXYZ019-_", k=43))
    known = credentials["ingest"].secret
    index = rng.randrange(len(known))
    altered = known[:index] + ("A" if known[index] != "A" else "B") + known[index + 1 :]
    return [
        (body, []),
        (body, [bearer(guess)]),
        (body, [bearer(known[: rng.randrange(len(known))])]),
        (body, [bearer(altered)]),
        (body, [bearer(credentials["revoked"].secret)]),
        (body, [bearer(credentials["removed"].secret)]),
        (body, [bearer(credentials["read"].secret)]),
        (body, [bearer(credentials["hmac"].secret)]),
        (body, [bearer(known), ("Relay-Tenant", OTHER)]),
        (body, [bearer(credentials["their key"].secret), ("Relay-Tenant", "acct_default")]),
        (body, [bearer(credentials["their key"].secret), *valid]),
        (body, [bearer(credentials["both"].secret)]),
        (body, signature_headers("both", credentials["both"].secret, body)),
        (body, signature_headers("signer", credentials["over"].secret, body)),
        (body, signature_headers("signer", credentials["theirs"].secret, body)),
        (body, signature_headers("theirs", credentials["hmac"].secret, body)),
        (body, signature_headers("unknown", credentials["hmac"].secret, body)),
        (body, signature_headers("signer", credentials["hmac"].secret, body, at=now - rng.randrange(310, 10**6))),
        (body, signature_headers("signer", credentials["hmac"].secret, body, at=now + rng.randrange(310, 10**6))),
        (body[: rng.randrange(len(body))], valid),
        (body + b" ", valid),
        (body, [valid[0], valid[1], ("Relay-Signature", valid[2][1][: rng.randrange(5, 60)])]),
        (body, [valid[0], ("Relay-Timestamp", str(int(now) + 1)), valid[2]]),
        (body, [*valid, ("Relay-Tenant", OTHER)]),
        # These certificates come from neither a TLS handshake nor a trusted proxy.
        (body, [cert_headers["mesh"]]),
        (body, [("X-Forwarded-Client-Cert", f"Cert={cert_headers['mesh'][1]}")]),
        (body, [("X-SSL-Client-S-DN", "CN=mesh.example.com"), ("X-SSL-Client-Verify", "SUCCESS")]),
        (body, [cert_headers["two"], bearer(credentials["bearer and mesh"].secret)]),
        (body, [cert_headers["mesh"], bearer(credentials["bearer and mesh"].secret)]),
        (body, [bearer(credentials["bearer and mesh"].secret)]),
        (body, [cert_headers["three"], *signature_headers("three", credentials["signer and mesh"].secret, body)]),
        (body, signature_headers("three", credentials["signer and mesh"].secret, body)),
        (body, [cert_headers["mesh"], bearer(guess)]),
        # These replay an accepted request with another idempotency key or type.
        (captured[0], [*captured[1], ("Idempotency-Key", f"k{rng.random()}")]),
        (captured[0], [*captured[1], ("Relay-Event-Type", f"t{rng.randrange(1000)}")]),
    ]


def raw_request(body: bytes, headers: Headers) -> bytes:
    """Serialize the request as HTTP/1.1."""
    head = "".join(f"{name}: {value}\r\n" for name, value in headers)
    return (
        f"POST /v1/events HTTP/1.1\r\nhost: relay\r\ncontent-type: application/json\r\n"
        f"content-length: {len(body)}\r\n{head}\r\n"
    ).encode() + body


@pytest.mark.parametrize("rounds", [5, pytest.param(300, marks=pytest.mark.slow)])
async def test_forged_requests_are_rejected_and_store_nothing(harness: Harness, tmp_path: Path, rounds: int) -> None:
    credentials, cert_headers = await create_credentials(harness), certificates(tmp_path)
    body = event(captured=True)
    captured = (body, signature_headers("signer", credentials["hmac"].secret, body))
    assert (await harness.post(body, *captured[1])).status == 202
    rng = random.Random(7)
    requests = [each for _ in range(rounds) for each in forgeries(rng, credentials, captured, cert_headers)]
    remaining = iter(requests)
    statuses: dict[int, int] = {}

    async def send_all(host: str, port: int, remaining: Iterator[tuple[bytes, Headers]]) -> None:
        for body, headers in remaining:
            async with await RawConnection.connect(f"http://{host}:{port}") as wire:
                status = (await wire.exchange(raw_request(body, headers))).status
            statuses[status] = statuses.get(status, 0) + 1

    async with served(harness.gateway.routes["/v1/events"]) as (host, port):
        await asyncio.gather(*(send_all(host, port, remaining) for _ in range(CONCURRENCY)))
    assert statuses.keys() == {401, 403}
    assert sum(statuses.values()) == len(requests)
    tables = ("journal", "receipts", "idempotency_keys", "signed_requests")
    assert [await harness.count(table) for table in tables] == [1] * 4


async def test_rejection_cost_does_not_reveal_credentials(harness: Harness, monkeypatch: pytest.MonkeyPatch) -> None:
    """A nearly correct key costs as much as a random one, and a known source as much as an unknown one."""
    compared: list[str] = []
    is_valid = RequestSignature.is_valid

    def counted(signed: RequestSignature, signer: Signer, body: bytes) -> bool:
        compared.append(kind)
        return is_valid(signed, signer, body)

    monkeypatch.setattr(RequestSignature, "is_valid", counted)
    credentials = await create_credentials(harness)
    known, body = credentials["ingest"].secret, event()
    kinds: dict[str, Headers] = {
        "almost": [bearer(known[:-1] + ("A" if known[-1] != "A" else "B"))],
        "nothing like it": [bearer("rlk_" + "z" * 43)],
        "a source": signature_headers("signer", "w" * 40, body),
        "no source": signature_headers("sinner", "w" * 40, body),
    }
    for kind, headers in kinds.items():
        assert (await harness.post(body, *headers)).status == 401, kind
    work = {kind: compared.count(kind) for kind in kinds}
    assert work == {"almost": 0, "nothing like it": 0, "a source": 2, "no source": 2}
