"""Scopes, and how presented credentials map to an identity."""

import re
from dataclasses import replace
from datetime import UTC, datetime
from itertools import chain, combinations
from uuid import UUID

import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.domain.auth.credential_set import MAX_SOURCES_TRIED, CredentialChanges, CredentialSet, RevokedKey
from relay.domain.auth.credentials import (
    ADMIN_SCOPES,
    NO_CREDENTIALS,
    AuthFailure,
    AuthFailureReason,
    Expiry,
    Identity,
    Key,
    PresentedCredentials,
    Proof,
    Scope,
    Source,
    SourceConfig,
    SourceSecret,
    effective_scopes,
    hash_secret,
    new_key_secret,
)

A, B = "acct_a", "acct_b"
NEW, OLD = UUID(int=1), UUID(int=2)
SUBJECT = "CN=billing"


@pytest.mark.parametrize(
    ("scopes", "permits"),
    [
        ([], set()),
        (["ingest"], {"ingest"}),
        (["read"], {"read"}),
        (["ingest", "read"], {"ingest", "read"}),
        (["consume"], {"consume"}),
        (["support"], {"read", "support"}),
        (["portal"], {"portal"}),
        (["admin"], {"ingest", "read", "consume", "support", "portal", "admin"}),
        (["operator"], {"ingest", "read", "consume", "support", "portal", "admin", "operator"}),
    ],
)
def test_scope_grants_exactly_its_implied_scopes(scopes: list[str], permits: set[str]) -> None:
    assert effective_scopes(map(Scope, scopes)) == permits


def test_admin_scopes_are_those_that_imply_admin() -> None:
    assert {scope for scope in Scope if Scope.ADMIN in effective_scopes([scope])} == ADMIN_SCOPES


def source(*auth: Proof, name: str = "billing", keyed: bool = False, tenant: str = A) -> Source:
    """Build a source in the middle of a rotation. Its old secret is valid until time 100."""
    secrets = (SourceSecret(hash_secret("new"), NEW), SourceSecret(hash_secret("old"), OLD, until=100.0))
    return Source(tenant, name, frozenset(auth), SUBJECT, secrets, keyed)


def credential_set(*sources: Source, **keys: Key) -> CredentialSet:
    """Build a credential set. Each key's secret is its keyword argument's name."""
    by_digest = {hash_secret(secret): key for secret, key in keys.items()}
    by_id = {UUID(int=number): each for number, each in enumerate(sources)}
    return CredentialSet(0).with_changes(7, CredentialChanges({A: False, B: False}, keys=by_digest, sources=by_id))


def test_replaced_source_loses_its_old_secrets_and_subject() -> None:
    before = credential_set(source(Proof.BEARER), source(Proof.MTLS, name="certified"))
    rotated = Source(A, "billing", frozenset({Proof.BEARER}), None, (SourceSecret(hash_secret("newest"), None),))
    after = before.with_changes(8, CredentialChanges(sources={UUID(int=0): rotated, UUID(int=1): None}))
    for presented in (PresentedCredentials(subjects=(SUBJECT,)), PresentedCredentials(hash_secret("newest"))):
        results = [isinstance(each.authenticate(presented, 0), AuthFailure) for each in (before, after)]
        assert results == ([False, True] if presented.subjects else [True, False])
    assert isinstance(after.authenticate(PresentedCredentials(hash_secret("new")), 0), AuthFailure)


def test_only_an_active_secret_has_a_signer() -> None:
    signer = object()
    signing = Source(A, "billing", frozenset({Proof.HMAC}), None, (SourceSecret(None, NEW, signer=lambda: signer),))
    before = credential_set(signing)
    after = before.with_changes(8, CredentialChanges(sources={UUID(int=0): None}))
    assert (before.signer(NEW), before.signer(OLD), after.signer(NEW), after.is_empty) == (signer, None, None, True)


def with_bearer(
    secret: str, *, signed: tuple[str, UUID] | None = None, subjects: tuple[str, ...] = ()
) -> PresentedCredentials:
    return PresentedCredentials(hash_secret(secret), signed, subjects)


READER = Key(A, "reader", frozenset({Scope.READ}), None)
FOR_BILLING = Key(A, "deploy", frozenset({Scope.INGEST, Scope.READ}), "billing")
SIGNED = ("billing", NEW)


def test_unbound_key_is_its_own_sender() -> None:
    result = credential_set(k=READER).authenticate(with_bearer("k"), 0.0)
    assert result == Identity(A, "key:reader", "key:reader", frozenset({Scope.READ}))


def test_source_credential_grants_only_ingest() -> None:
    result = credential_set(source(Proof.BEARER)).authenticate(with_bearer("new"), 0.0)
    assert result == Identity(A, "billing", "source:billing", frozenset({Scope.INGEST}))


def test_bound_key_sends_as_source_with_its_own_scopes() -> None:
    result = credential_set(source(Proof.BEARER), k=FOR_BILLING).authenticate(with_bearer("k"), 0.0)
    assert result == Identity(A, "billing", "key:deploy", frozenset({Scope.INGEST, Scope.READ}))


INVALID = AuthFailure(AuthFailureReason.INVALID)
WRONG_CERTIFICATE = AuthFailure(AuthFailureReason.WRONG_CERTIFICATE)
UNSIGNED = AuthFailure(AuthFailureReason.UNSIGNED)
MISSING = AuthFailure(AuthFailureReason.MISSING)
MIXED = AuthFailure(AuthFailureReason.MIXED)


@pytest.mark.parametrize(
    ("presented", "expected"),
    [
        (NO_CREDENTIALS, MISSING),
        (PresentedCredentials(subjects=("unknown",)), WRONG_CERTIFICATE),
        (with_bearer("unknown-token"), INVALID),
        (with_bearer("old"), INVALID),  # A signing secret is not a bearer token.
        (PresentedCredentials(signed=("unknown", NEW)), UNSIGNED),
        (PresentedCredentials(signed=("billing", UUID(int=9))), UNSIGNED),
        (with_bearer("of_another", signed=SIGNED), MIXED),
        (with_bearer("of_none", signed=SIGNED), MIXED),
        (with_bearer("orphan"), INVALID),
    ],
)
def test_missing_or_conflicting_credentials_are_rejected(
    presented: PresentedCredentials, expected: AuthFailure
) -> None:
    credentials = credential_set(
        source(Proof.HMAC),
        Source(A, "other", frozenset({Proof.BEARER}), None, ()),
        of_another=Key(A, "k", frozenset({Scope.INGEST}), "other"),
        of_none=READER,
        orphan=Key(A, "o", frozenset({Scope.INGEST}), "removed"),
    )
    assert credentials.authenticate(presented, 0.0) == expected


AUTH_COMBINATIONS = [frozenset(methods) for n in range(1, 4) for methods in combinations(Proof, n)]
PROVIDED_COMBINATIONS = [
    frozenset(methods) for methods in chain.from_iterable(combinations(Proof, n) for n in range(4))
]


@pytest.mark.parametrize("provided", PROVIDED_COMBINATIONS, ids=lambda methods: "+".join(sorted(methods)) or "nothing")
@pytest.mark.parametrize("required", AUTH_COMBINATIONS, ids=lambda methods: "+".join(sorted(methods)))
def test_source_requires_all_its_auth_methods(required: frozenset[Proof], provided: frozenset[Proof]) -> None:
    presented = PresentedCredentials(
        hash_secret("k") if Proof.BEARER in provided else None,
        SIGNED if Proof.HMAC in provided else None,
        (SUBJECT,) if Proof.MTLS in provided else (),
    )
    result = credential_set(source(*required, keyed=True), k=FOR_BILLING).authenticate(presented, 0.0)
    assert isinstance(result, Identity) == (required <= provided)
    if isinstance(result, AuthFailure) and provided:
        # A certificate identifies no source unless that source requires mTLS.
        is_unknown = provided == {Proof.MTLS} and Proof.MTLS not in required
        assert result == (
            WRONG_CERTIFICATE if is_unknown else AuthFailure(AuthFailureReason.MISSING, required - provided)
        )


def test_unknown_certificate_does_not_invalidate_bearer() -> None:
    result = credential_set(source(Proof.BEARER)).authenticate(with_bearer("new", subjects=("CN=mesh",)), 0.0)
    assert isinstance(result, Identity)


OTHER_SOURCE = Source(B, "theirs", frozenset({Proof.MTLS}), "theirs.example.com", ())


@pytest.mark.parametrize("auth", [{Proof.MTLS}, {Proof.MTLS, Proof.HMAC}, {Proof.MTLS, Proof.BEARER}])
@pytest.mark.parametrize("subjects", [("unknown",), ("theirs.example.com",), ("unknown", "theirs.example.com")])
def test_wrong_certificate_is_rejected_despite_other_credentials(auth: set[Proof], subjects: tuple[str, ...]) -> None:
    presented = PresentedCredentials(
        hash_secret("k") if Proof.BEARER in auth else None, SIGNED if Proof.HMAC in auth else None, subjects
    )
    result = credential_set(source(*auth, keyed=True), OTHER_SOURCE, k=FOR_BILLING).authenticate(presented, 0.0)
    if auth == {Proof.MTLS} and "theirs.example.com" in subjects:
        assert isinstance(result, Identity)
        assert (result.tenant, result.source) == (B, "theirs")
    else:
        assert result == WRONG_CERTIFICATE


@pytest.mark.parametrize("auth", [{Proof.MTLS}, {Proof.MTLS, Proof.HMAC}, {Proof.MTLS, Proof.BEARER}])
def test_certificate_matching_two_sources_needs_another_credential(
    auth: set[Proof],
) -> None:
    """Otherwise anyone could lock a source out by registering another name from its certificate."""
    both = (SUBJECT, "theirs.example.com")
    presented = PresentedCredentials(
        hash_secret("k") if Proof.BEARER in auth else None, SIGNED if Proof.HMAC in auth else None, both
    )
    result = credential_set(source(*auth, keyed=True), OTHER_SOURCE, k=FOR_BILLING).authenticate(presented, 0.0)
    if auth == {Proof.MTLS}:
        assert result == WRONG_CERTIFICATE
    else:
        assert isinstance(result, Identity)
        assert (result.tenant, result.source) == (A, "billing")


@pytest.mark.parametrize(("now", "is_valid"), [(99.9, True), (100.0, False), (1e9, False)])
@pytest.mark.parametrize(
    "presented", [with_bearer("old"), PresentedCredentials(signed=("billing", OLD))], ids=["bearer", "hmac"]
)
def test_previous_secret_is_valid_until_expiry(presented: PresentedCredentials, now: float, is_valid: bool) -> None:
    auth = Proof.BEARER if presented.bearer else Proof.HMAC
    assert isinstance(credential_set(source(auth)).authenticate(presented, now), Identity) == is_valid


@pytest.mark.parametrize(("keyed", "is_valid"), [(False, True), (True, False)])
def test_signing_secret_is_not_bearer_once_source_has_key(keyed: bool, is_valid: bool) -> None:
    """Otherwise the signing secret alone would satisfy both requirements."""
    credentials = credential_set(source(Proof.BEARER, Proof.HMAC, keyed=keyed))
    assert isinstance(credentials.authenticate(with_bearer("new", signed=SIGNED), 0.0), Identity) == is_valid


def test_set_without_keys_or_sources_is_empty() -> None:
    assert credential_set().is_empty
    assert not credential_set(k=READER).is_empty
    assert not credential_set(source(Proof.HMAC)).is_empty


def test_source_is_found_by_name() -> None:
    billing = source(Proof.HMAC)
    assert credential_set(billing).source(A, "billing") is billing
    assert credential_set(billing).source(A, "unknown") is credential_set(billing).source(B, "billing") is None


def test_the_oldest_signing_sources_are_found_by_name_and_any_by_id() -> None:
    signing = [source(Proof.HMAC, tenant=f"acct_{number}") for number in range(MAX_SOURCES_TRIED + 1)]
    credentials = credential_set(source(Proof.BEARER), *signing)
    assert credentials.signing_sources("billing") == signing[:-1]
    assert credentials.signing_sources(f"src_{len(signing):032x}") == signing[-1:]
    assert credentials.signing_sources(f"src_{0:032x}") == credentials.signing_sources("src_other") == []
    removed = credentials.with_changes(8, CredentialChanges(sources={UUID(int=1): None}))
    assert removed.signing_sources("billing") == signing[1:]


@given(st.binary(min_size=32, max_size=32), st.binary(min_size=32, max_size=32))
def test_new_secret_keeps_all_entropy_and_is_header_safe(one: bytes, other: bytes) -> None:
    secret = new_key_secret(one).expose()
    assert re.fullmatch(r"rlk_[A-Za-z0-9_-]{43}", secret)
    assert (secret == new_key_secret(other).expose()) == (one == other)


def test_new_secret_requires_32_bytes() -> None:
    with pytest.raises(ValueError, match="32"):
        new_key_secret(b"short")


@given(st.text(), st.text())
def test_different_secrets_have_different_hashes(one: str, other: str) -> None:
    assert (hash_secret(one) == hash_secret(other)) == (one == other)


@given(
    st.builds(
        PresentedCredentials,
        st.none() | st.sampled_from([hash_secret(secret) for secret in ("k", "b", "new", "old", "wrong")]),
        st.none() | st.tuples(st.sampled_from(["billing", "other", "unknown"]), st.sampled_from([NEW, OLD])),
        st.lists(st.sampled_from([SUBJECT, "CN=other"]), max_size=2).map(tuple),
    ),
    st.sampled_from(AUTH_COMBINATIONS),
)
def test_identity_has_tenant_of_its_credential(presented: PresentedCredentials, required: frozenset[Proof]) -> None:
    credentials = credential_set(source(*required), k=FOR_BILLING, b=Key(B, "b", frozenset({Scope.ADMIN}), None))
    result = credentials.authenticate(presented, 0.0)
    if isinstance(result, Identity):
        assert result.tenant == (B if presented.bearer == hash_secret("b") else A)


@pytest.mark.parametrize(
    ("before", "after", "needs_secret"),
    [
        ({Proof.MTLS}, {Proof.BEARER}, True),
        ({Proof.BEARER}, {Proof.HMAC}, True),
        ({Proof.BEARER}, {Proof.BEARER, Proof.HMAC}, True),
        ({Proof.BEARER, Proof.HMAC}, {Proof.HMAC}, False),
        ({Proof.HMAC}, {Proof.HMAC, Proof.MTLS}, False),
        ({Proof.HMAC}, {Proof.MTLS}, False),
    ],
)
def test_new_secret_is_needed_if_not_stored_in_required_form(
    before: set[Proof], after: set[Proof], needs_secret: bool
) -> None:
    assert SourceConfig(tuple(after), None).needs_new_secret(SourceConfig(tuple(before), None)) == needs_secret


@pytest.mark.parametrize("source_name", [None, "billing"])
def test_key_works_until_it_expires(source_name: str | None) -> None:
    expiry = Expiry(datetime(2030, 1, 1, tzinfo=UTC), until=100.0)
    key = Key(A, "temporary", frozenset({Scope.INGEST}), source_name, expiry)
    credentials = credential_set(source(Proof.BEARER), digest=key)
    assert credentials.authenticate(PresentedCredentials(hash_secret("digest")), 99.0).expiry == expiry
    assert credentials.expired_producer(hash_secret("digest"), 99.0) is None
    assert credentials.expired_producer(hash_secret("digest"), 100.0) == key
    assert credentials.authenticate(PresentedCredentials(hash_secret("digest")), 100.0) == AuthFailure(
        AuthFailureReason.INVALID
    )


def test_rejected_request_is_attributed_by_token_then_certificate_then_name() -> None:
    bearer = source(Proof.BEARER, name="bearer")
    certified = Source(A, "certified", frozenset({Proof.MTLS}), SUBJECT, (), False)
    signing = Source(A, "signing", frozenset({Proof.HMAC}), None, (), False)
    known = credential_set(bearer, certified, signing)

    assert known.claimed_producer([SUBJECT], hash_secret("old"), "signing") == bearer
    assert known.claimed_producer([SUBJECT], hash_secret("unknown"), "signing") == certified
    assert known.claimed_producer([], None, "signing") == signing
    assert known.claimed_producer([], None, None) is None


def test_rejected_request_is_attributed_to_its_keys_source() -> None:
    billing = source(Proof.BEARER, Proof.MTLS, keyed=True)
    known = credential_set(billing, bound=Key(A, "bound", frozenset({Scope.INGEST}), source="billing"))
    assert known.claimed_producer([], hash_secret("bound"), None) == billing


def test_revoked_key_names_its_source_for_a_while_and_grants_nothing() -> None:
    billing, digest = source(Proof.BEARER, keyed=True), hash_secret("revoked")
    revocation = CredentialChanges(revoked_keys={digest: RevokedKey("deploy", UUID(int=0), until=100.0)})
    known = credential_set(billing).with_changes(8, revocation)
    without_source = known.with_changes(9, CredentialChanges(sources={UUID(int=0): None}))

    assert isinstance(known.authenticate(PresentedCredentials(digest), 0), AuthFailure)
    assert [known.revoked_producer(digest, now) for now in (99, 100)] == [(billing, "deploy"), None]
    assert [known.outdated_revoked_keys(now) for now in (99, 100)] == [[], [digest]]
    assert without_source.revoked_producer(digest, 0) is None


def test_rejected_request_is_not_attributed_to_a_namesake_or_a_customer() -> None:
    namesakes = credential_set(source(Proof.HMAC), source(Proof.HMAC, tenant=B))
    of_customer = credential_set(source(Proof.HMAC, tenant="acct_customer"))
    assert namesakes.claimed_producer([], None, "billing") is None
    assert of_customer.claimed_producer([], None, "billing") is None


def test_source_is_watched_for_silence_only_while_it_expects_events() -> None:
    plain = source(Proof.BEARER)
    watched = credential_set(replace(plain, expects_events=True))
    unwatched = watched.with_changes(8, CredentialChanges(sources={UUID(int=0): plain}))
    assert [each.expecting.get((A, "billing")) for each in (watched, unwatched)] == [UUID(int=0), None]
