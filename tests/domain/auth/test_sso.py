"""Roles, names and identities of users who sign in with OpenID Connect."""

import pytest

from relay.domain.auth.credentials import (
    AuthFailure,
    CredentialChanges,
    CredentialSet,
    PresentedCredentials,
    Scope,
    User,
)
from relay.domain.auth.sso import display_name, find_role, issuer_names, parse_role

RULES = (
    "https://example.com/roles=org:ops:acct_a:admin",
    "groups=Help Desk:acct_a:support",
    "email=*@ok.example:acct_a:read",
)


@pytest.mark.parametrize(
    ("claims", "rule"),
    [
        ({"groups": ["Help Desk"], "https://example.com/roles": "org:ops"}, RULES[0]),
        ({"groups": ["other", "Help Desk"]}, RULES[1]),
        ({"groups": "Former Help Desk"}, None),
        ({"email": "A@OK.example", "email_verified": "true"}, RULES[2]),
        ({"email": "a@ok.example", "email_verified": "false"}, None),
        ({"email": "a@ok.example"}, None),
        ({"email": "a@not-ok.example", "email_verified": True}, None),
        ({"email": "a@o\N{KELVIN SIGN}.example", "email_verified": True}, None),
    ],
)
def test_first_matching_role_applies(claims, rule):
    role = find_role(map(parse_role, RULES), claims)
    assert (role and str(role)) == rule


@pytest.mark.parametrize("text", ["groups=a:read", "groups=:acct_a:read", "groups=a:acct_a:ingest"])
def test_malformed_role_is_rejected(text):
    with pytest.raises(ValueError, match="CLAIM"):
        parse_role(text)


def test_name_prefers_a_verified_address():
    assert display_name({"sub": "1", "name": "N", "email": "a@b", "email_verified": True}) == "a@b"
    assert display_name({"sub": "1", "name": "\0"}) == "1"


def test_user_has_access_only_while_the_tenant_exists():
    presented = PresentedCredentials(user=User("1", "N", "acct_a", Scope.SUPPORT))
    found = CredentialSet(0).with_changes(1, CredentialChanges({"acct_a": False})).authenticate(presented, 0)
    assert (found.tenant, found.actor, found.scopes) == ("acct_a", "user:1", {Scope.READ, Scope.SUPPORT})
    assert isinstance(CredentialSet(2).authenticate(presented, 0), AuthFailure)


@pytest.mark.parametrize("issuer", ["https://accounts.google.com", "accounts.google.com"])
def test_personal_google_account_does_not_prove_a_company_address(issuer):
    claims = {"iss": issuer, "email": "user@example.com", "email_verified": True}
    role = parse_role("email=*@example.com:acct_default:read")
    assert not role.matches(claims)
    assert role.matches(claims | {"hd": "example.com"})
    assert parse_role("email=user@gmail.com:acct_default:read").matches(claims | {"email": "user@gmail.com"})


def test_only_google_may_omit_the_issuers_scheme():
    assert "accounts.google.com" in issuer_names("https://accounts.google.com")
    assert "example.com" not in issuer_names("https://example.com")
