"""Roles, names and identities of users who sign in with OpenID Connect."""

import pytest

from relay.domain.auth.credential_set import CredentialChanges, CredentialSet
from relay.domain.auth.credentials import AuthFailure, PresentedCredentials, Scope, User
from relay.domain.auth.sso import (
    add_user_info,
    display_name,
    explain_no_role,
    find_role,
    issuer_names,
    missing_claim,
    parse_role,
)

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


def roles(*rules):
    return [parse_role(f"{rule}:acct_a:read") for rule in rules]


@pytest.mark.parametrize(
    ("rule", "claims", "matches"),
    [
        ("realm_access.roles=ops", {"realm_access": {"roles": ["ops"]}}, True),
        ("resource_access.my.app.roles=ops", {"resource_access": {"my": {}, "my.app": {"roles": ["ops"]}}}, True),
        ("https://example.com/app.role=ops", {"https://example.com/app": {"role": "ops"}}, True),
        ("a.b=ops", {"a.b": "other", "a": {"b": "ops"}}, False),
        ("a.b=ops", {"a.b": None, "a": {"b": "ops"}}, False),
        ("a.b=ops", {"a": ["b", "ops"]}, False),
        ("a.b=ops", {"a": {"b": {"ops": True}}}, False),
        ("groups=platform", {"groups": ["/platform", "/other/platform"]}, False),
        ("groups=/platform", {"groups": ["/platform"]}, True),
    ],
)
def test_dots_select_a_nested_claim_unless_a_claim_has_that_name(rule, claims, matches):
    assert roles(rule)[0].matches(claims) is matches


@pytest.mark.parametrize(
    ("rules", "missing"),
    [
        (["groups=ops", "email=*@b"], None),
        (["groups=other"], None),
        (["a.b=ops"], None),
        (["a.c=ops"], "a.c"),
        (["roles=ops", "groups=ops"], "roles"),
        (["groups=other", "email=*@b"], "email_verified"),
    ],
)
def test_only_claims_up_to_the_first_match_are_needed(rules, missing):
    assert missing_claim(roles(*rules), {"groups": ["ops"], "email": "a@b", "a": {"b": "ops"}}) == missing


@pytest.mark.parametrize(
    ("rule", "claims", "info", "matches"),
    [
        ("a.b=ops", {"a": {"c": "x"}}, {"a": {"b": "ops"}}, True),
        ("a.b=ops", {"a": {"b": "x"}}, {"a": {"b": "ops"}}, False),
        ("groups=ops", {"groups": None}, {"groups": ["ops"]}, False),
        ("email=a@b", {"email": "a@b"}, {"email": "a@b", "email_verified": True}, True),
        ("email=a@b", {"email": "a@b"}, {"email": "other@b", "email_verified": True}, False),
        ("email=other@b", {"email": "a@b"}, {"email": "other@b", "email_verified": True}, True),
        ("email=a@b", {"email": "a@b"}, {"email_verified": True}, False),
        ("email=a@b", {"email_verified": True}, {"email": "a@b"}, False),
        ("email=a@b", {"email_verified": True}, {"email": "a@b", "email_verified": False}, False),
    ],
)
def test_user_info_adds_only_missing_claims(rule, claims, info, matches):
    assert bool(find_role(roles(rule), add_user_info(roles(rule), claims, info))) is matches


@pytest.mark.parametrize(
    ("claim", "claims", "cause"),
    [
        ("groups", {}, "RELAY_OIDC_SCOPES"),
        ("groups", {"_claim_names": {"groups": "src1"}}, "overage"),
        ("groups", {"hasgroups": True}, "overage"),
        ("groups", {"groups": ["/platform"]}, '["/platform"]'),
        ("groups", {"groups": ["x" * 5000]}, "RELAY_OIDC_ROLES"),
        ("admin", {"admin": True}, "only text"),
        ("email", {"email": "a@b", "email_verified": True}, "RELAY_OIDC_ROLES"),
        ("email", {"email": "a@b", "email_verified": False}, "not verified"),
        ("email", {"email": "a@b"}, "no 'email_verified'"),
        ("email", {"email": "\N{KELVIN SIGN}@b", "email_verified": True}, "ASCII"),
        ("email", {"email": "a@b", "email_verified": True, "iss": "accounts.google.com"}, "Workspace"),
    ],
)
def test_refusal_names_its_cause_but_not_the_roles_value(claim, claims, cause):
    text = explain_no_role(roles(f"{claim}=hidden"), {"sub": "1", **claims})
    assert cause in text
    assert "hidden" not in text
    assert len(text) < 1000


@pytest.mark.parametrize("text", ["groups=a:read", "groups=:acct_a:read", "groups=a:acct_a:ingest"])
def test_malformed_role_is_rejected(text):
    with pytest.raises(ValueError, match="CLAIM"):
        parse_role(text)


def test_name_prefers_a_verified_address():
    assert display_name({"sub": "1", "name": "N", "email": "a@b", "email_verified": True}) == "a@b"
    assert display_name({"sub": "1", "name": "\0"}) == "1"
    assert display_name({"sub": "1", "upn": "a@corp"}) == "a@corp"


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
