"""Tests for looking up vendor sources among a gateway's credentials."""

from dataclasses import replace
from uuid import UUID

from relay.domain.auth.credential_set import CredentialChanges, CredentialSet
from relay.domain.auth.credentials import AuthFailure, PresentedCredentials, Scope, hash_secret
from relay.domain.auth.secret import Secret
from relay.domain.auth.vendor_sources import PayloadLimit
from tests.domain.auth.samples import REVISION, SOURCE

CREDENTIALS = CredentialSet(0).with_changes(1, CredentialChanges({"acct_a": False}, sources={SOURCE.id: SOURCE}))


def test_previous_url_and_secret_expire():
    assert [CREDENTIALS.vendor_source(each, 9) for each in ("new", "old", "other")] == [SOURCE, SOURCE, None]
    assert [CREDENTIALS.vendor_source(each, 10) for each in ("new", "old")] == [SOURCE, None]
    assert (SOURCE.secrets(9), SOURCE.secrets(10)) == ([Secret("new"), Secret("old")], [Secret("new")])


def test_vendor_source_holds_its_name_in_its_tenant_until_it_is_deleted():
    assert CREDENTIALS.has_source("acct_a", "code")
    assert not CREDENTIALS.has_source("acct_b", "code")
    assert not CREDENTIALS.with_changes(2, CredentialChanges(sources={SOURCE.id: None})).has_source("acct_a", "code")


def test_token_key_is_decrypted_if_it_is_readable():
    keys = [replace(SOURCE, token_key_ciphertext=each).token_key for each in (b"new", b"lost", None)]
    assert keys == [Secret("new"), None, None]


def test_broken_source_has_no_options_or_secrets():
    broken = replace(SOURCE, provider="future", decrypt={}.get)
    assert (broken.options, broken.secrets(0), SOURCE.options.type_prefix) == (None, [], "github")


def test_only_the_current_revision_authenticates_and_only_to_ingest():
    identity = CREDENTIALS.authenticate(PresentedCredentials(vendor=REVISION), 0)
    assert (identity.tenant, identity.source, identity.scopes) == ("acct_a", "code", {Scope.INGEST})
    for presented in (
        PresentedCredentials(vendor=replace(REVISION, secret_id=None)),
        PresentedCredentials(vendor=replace(REVISION, source_id=UUID(int=3))),
        PresentedCredentials(bearer=hash_secret("new")),
        PresentedCredentials(signed=("code", REVISION.secret_id)),
    ):
        assert isinstance(CREDENTIALS.authenticate(presented, 0), AuthFailure)


def test_only_a_customers_source_under_the_setting_is_restricted():
    large = replace(SOURCE, revision=replace(REVISION, overrides={"max_payload_bytes": 20}))
    for by_customer, setting, limit in ((True, True, 10), (True, None, 20), (False, True, 20)):
        sources = {SOURCE.id: replace(large, by_customer=by_customer)}
        changes = CredentialChanges(parents={"acct_a": "acct_org"}, sources=sources, restricting={"acct_org": setting})
        credentials = CREDENTIALS.with_changes(2, changes)
        found = credentials.vendor_source("new", 0)
        assert found is credentials.vendor_by_id(SOURCE.id)
        assert (found.size_limit(PayloadLimit(10)), found.size_limit(PayloadLimit(30))) == (limit, 20)


def test_a_new_source_accepts_25_mib_unless_a_limit_is_set():
    new, unset = replace(SOURCE, created_since_0_5=True), PayloadLimit(10, is_default=True)
    assert new.size_limit(unset) == 25 * 2**20
    assert new.size_limit(PayloadLimit(10)) == new.restricted.size_limit(unset) == SOURCE.size_limit(unset) == 10
    assert replace(new, revision=replace(REVISION, overrides={"max_payload_bytes": 5})).size_limit(unset) == 5
    assert replace(new, provider="token").size_limit(unset) == 10


def test_a_customers_source_uses_its_organizations_share():
    in_organization = CREDENTIALS.with_changes(2, CredentialChanges(parents={"acct_a": "acct_org"}))
    assert CREDENTIALS.owner_of(SOURCE) == ("acct_a", "acct_a", "code")
    assert in_organization.owner_of(SOURCE) == ("acct_org", "acct_a", "code")
