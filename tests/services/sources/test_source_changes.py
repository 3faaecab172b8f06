"""Tests for changing a source's authentication methods: changes apply at once and leave no unused secret."""

from itertools import combinations
from typing import Any

import pytest

from relay.domain import ids
from relay.domain.auth.credentials import Proof
from tests.gateway.api.harness import Harness
from tests.gateway.api.matrix import diagonal
from tests.services.sources.management import (
    KEYS,
    OTHER,
    SOURCES,
    SUBJECT,
    authenticate,
    create_source,
    error_summary,
    patch,
    post,
    try_patch,
)
from tests.support.credentials import bearer

AUTH_COMBINATIONS = [some for n in range(1, 4) for some in combinations([str(method) for method in Proof], n)]


async def source_row(harness: Harness) -> Any:
    (row,) = await harness.sql("select * from sources where name = 'billing' and removed_at is null")
    return row


# The sample in CI adds, keeps and removes each method at least once.
@pytest.mark.parametrize(
    ("before", "after"), diagonal(AUTH_COMBINATIONS, AUTH_COMBINATIONS[1:] + AUTH_COMBINATIONS[:1]), ids="+".join
)
async def test_source_keeps_only_secrets_its_auth_methods_need(
    harness: Harness, before: tuple[str, ...], after: tuple[str, ...]
) -> None:
    await authenticate(harness)
    source = await create_source(harness, auth=before, **({"certificate_subject": SUBJECT} if "mtls" in before else {}))
    needs_subject = "mtls" in after and "mtls" not in before
    updated = await patch(harness, source, auth=after, **({"certificate_subject": SUBJECT} if needs_subject else {}))
    assert (updated["auth"], updated["certificate_subject"]) == (list(after), SUBJECT if "mtls" in after else None)
    added = {"bearer", "hmac"} & (set(after) - set(before))
    assert (updated["secret"] is not None) == bool(added)
    row = await source_row(harness)
    assert (row["secret_sha256"] is not None, row["secret_id"] is not None) == ("bearer" in after, "hmac" in after)
    if "mtls" not in after:
        secret = updated["secret"] or source["secret"]
        secrets = {"by": secret if "bearer" in after else None, "signed_by": secret if "hmac" in after else None}
        assert await post(harness, **secrets) == 202
        if added and source["secret"] is not None:
            old = {key: value and source["secret"] for key, value in secrets.items()}
            assert await post(harness, **old) == 401


async def test_removed_auth_method_stops_working(harness: Harness) -> None:
    await authenticate(harness)
    source = await create_source(harness, auth=["bearer"])
    assert await post(harness, by=source["secret"]) == 202
    await patch(harness, source, auth=["mtls"], certificate_subject=SUBJECT)
    assert await post(harness, by=source["secret"]) == 401


async def test_previous_secret_survives_change_unless_new_one_is_issued(harness: Harness) -> None:
    await authenticate(harness)
    source = await create_source(harness, auth=["bearer"])
    rotated = (await harness.send("POST", f"{SOURCES}/{source['id']}/rotate")).json()
    updated = await patch(harness, source, auth=["bearer", "mtls"], certificate_subject=SUBJECT)
    assert updated["previous_secret_expires_at"] == rotated["previous_secret_expires_at"]
    await patch(harness, source, auth=["bearer"])
    assert {await post(harness, by=each) for each in (source["secret"], rotated["secret"])} == {202}
    updated = await patch(harness, source, auth=["bearer", "hmac"])
    assert updated["previous_secret_expires_at"] is None
    assert {await post(harness, by=each, signed_by=each) for each in (source["secret"], rotated["secret"])} == {401}
    assert await post(harness, by=updated["secret"], signed_by=updated["secret"]) == 202


@pytest.mark.parametrize(
    ("before", "fields"),
    [
        (["mtls"], {"certificate_subject": None}),  # This would leave no way to authenticate.
        (["mtls", "hmac"], {"certificate_subject": None}),  # Dropping a method must be explicit.
        (["hmac"], {"certificate_subject": "x.example.com"}),
        (["hmac"], {"auth": ["hmac", "mtls"]}),
        (["mtls"], {"auth": ["hmac"], "certificate_subject": "x.example.com"}),
    ],
)
async def test_mtls_and_certificate_subject_require_each_other(
    harness: Harness, before: list[str], fields: dict[str, object]
) -> None:
    await authenticate(harness)
    source = await create_source(harness, auth=before, **({"certificate_subject": SUBJECT} if "mtls" in before else {}))
    assert error_summary(await try_patch(harness, source, **fields)) == (422, "invalid", [""])
    assert (await harness.get(SOURCES)).json()["data"] == [{k: v for k, v in source.items() if k != "secret"}]


@pytest.mark.parametrize(
    ("fields", "pointer"),
    [
        ({"auth": []}, "/auth"),
        ({"auth": None}, "/auth"),
        ({"auth": ["password"]}, "/auth/0"),
        ({"certificate_subject": "*.example.com"}, "/certificate_subject"),
        ({"certificate_subject": "a.example.com."}, "/certificate_subject"),
        ({"certificate_subject": "a\0"}, "/certificate_subject"),
        ({"certificate_subject": ""}, "/certificate_subject"),
        ({"name": "other"}, "/name"),
        ({"tenant": OTHER}, "/tenant"),
    ],
)
async def test_invalid_field_is_reported_by_pointer(harness: Harness, fields: dict[str, object], pointer: str) -> None:
    await authenticate(harness)
    source = await create_source(harness, auth=["mtls"], certificate_subject=SUBJECT)
    assert error_summary(await try_patch(harness, source, **fields)) == (422, "invalid", [pointer])


async def test_certificate_subject_is_unique_across_tenants(harness: Harness) -> None:
    """A subject that another tenant uses is rejected both on creation and on change."""
    await authenticate(harness)
    await harness.credentials.tenant(OTHER)
    await create_source(harness, "theirs", auth=["mtls"], certificate_subject="Theirs", tenant=OTHER)
    for same in ("Theirs", "theirs", "THEIRS"):
        reply = await harness.send("POST", SOURCES, {"name": "b", "auth": ["mtls"], "certificate_subject": same})
        assert error_summary(reply) == (422, "invalid", ["/certificate_subject"])
        source = await create_source(harness, f"s-{same}", auth=["hmac"])
        reply = await try_patch(harness, source, auth=["mtls"], certificate_subject=same)
        assert error_summary(reply) == (422, "invalid", ["/certificate_subject"])


async def test_only_operator_assigns_subject_with_several_tenants(
    harness: Harness,
) -> None:
    """Otherwise a tenant's admin could claim any name in the certificate of another tenant's sender."""
    await authenticate(harness)
    operator = list(harness.default_headers)
    theirs = await create_source(harness, "theirs", auth=["hmac"])
    named = await create_source(harness, "named", auth=["mtls"], certificate_subject=SUBJECT)
    harness.default_headers[:] = [bearer((await harness.credentials.key("admin")).secret)]
    alone = await create_source(harness, "alone", auth=["mtls"], certificate_subject="alone.example.com")
    await harness.credentials.tenant(OTHER)
    claims = [
        await harness.send("POST", SOURCES, {"name": "b", "auth": ["mtls"], "certificate_subject": "x.example.com"}),
        await try_patch(harness, theirs, auth=["mtls"], certificate_subject="x.example.com"),
        await try_patch(harness, named, certificate_subject="x.example.com"),
    ]
    assert {(reply.status, reply.code) for reply in claims} == {(403, "scope_missing")}
    # An admin can still make changes that claim no new subject.
    await patch(harness, named, auth=["mtls", "hmac"])
    await patch(harness, alone, auth=["hmac"])
    harness.default_headers[:] = operator
    await patch(harness, theirs, auth=["mtls"], certificate_subject="x.example.com")


async def test_released_certificate_subject_can_be_reused(harness: Harness) -> None:
    await authenticate(harness)
    source = await create_source(harness, auth=["mtls"], certificate_subject=SUBJECT)
    await patch(harness, source, auth=["bearer"])
    await create_source(harness, "successor", auth=["mtls"], certificate_subject=SUBJECT)


async def test_source_with_keys_must_keep_bearer_auth(harness: Harness) -> None:
    """Otherwise its keys would still exist but no longer authenticate it."""
    await authenticate(harness)
    source = await create_source(harness, auth=["bearer", "hmac"])
    reply = await harness.send("POST", KEYS, {"name": "k", "scopes": ["ingest"], "source": "billing"})
    key = reply.json()
    assert error_summary(await try_patch(harness, source, auth=["hmac"])) == (422, "invalid", ["/auth"])
    assert await post(harness, by=key["secret"], signed_by=source["secret"]) == 202
    assert (await harness.send("DELETE", f"{KEYS}/{key['id']}")).status == 204
    assert (await patch(harness, source, auth=["hmac"]))["secret"] is None
    assert await post(harness, signed_by=source["secret"]) == 202


async def test_only_effective_change_is_audited(harness: Harness) -> None:
    await authenticate(harness)
    source = await create_source(harness, auth=["mtls"], certificate_subject=SUBJECT)
    updated = await patch(harness, source, auth=["hmac"])
    assert (await patch(harness, source, auth=["hmac", "hmac"]))["secret"] is None
    assert (await patch(harness, source))["secret"] is None
    assert (await patch(harness, source, certificate_subject=None))["secret"] is None
    (entry,) = (await harness.get("/v1/audit?action=source.change")).json()["data"]
    assert (entry["subject"], entry["name"], entry["details"]) == (source["id"], "billing", {"new_secret": True})
    assert entry["changes"] == [
        {"field": "auth", "hidden": False, "old": ["mtls"], "new": ["hmac"]},
        {"field": "certificate_subject", "hidden": False, "old": SUBJECT, "new": None},
    ]
    assert updated["secret"] not in str(entry)


async def test_other_tenants_source_returns_404(harness: Harness) -> None:
    await authenticate(harness)
    await harness.credentials.tenant(OTHER)
    theirs = await create_source(harness, auth=["bearer"], tenant=OTHER)
    harness.default_headers[:] = [bearer((await harness.credentials.key("admin")).secret)]
    assert (await try_patch(harness, theirs, auth=["hmac"])).status == 404
    assert await post(harness, by=theirs["secret"]) == 202


async def test_anonymous_source_cannot_be_changed(harness: Harness) -> None:
    await authenticate(harness)
    (row,) = await harness.sql("select id from sources where name = 'anonymous'")
    reply = await try_patch(harness, {"id": ids.write(ids.SOURCE, row["id"])}, auth=["bearer"])
    assert reply.status == 404
