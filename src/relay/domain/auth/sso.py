"""Map the claims of a user who signed in with OpenID Connect to a tenant and a scope.

The first matching role applies. An email address matches only if the provider has verified it. The ID token's
claims take precedence over those from the provider's UserInfo endpoint.
"""

import json
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from relay.domain.auth.credentials import Scope

Claims = Mapping[str, object]

MAX_NAME_LENGTH = 200

_MAX_SHOWN_LENGTH = 300
_ABSENT = object()
_EMAIL_CLAIMS = frozenset(("email", "email_verified"))
_NAME_CLAIMS = ("preferred_username", "name", "email", "upn", "unique_name")
_GOOGLE_ISSUERS = ("https://accounts.google.com", "accounts.google.com")
# For example, "groups=platform:acct_default:admin".
_ROLE = re.compile(r"([^=\s]+)=(.+):([\w.-]+):(read|support|admin|operator)", re.ASCII)


@dataclass(frozen=True, slots=True)
class Role:
    """A rule that grants `scope` in `tenant` to users whose `claim` equals or lists `value`."""

    claim: str
    value: str
    tenant: str
    scope: Scope

    def __str__(self) -> str:
        return f"{self.claim}={self.value}:{self.tenant}:{self.scope}"

    def matches(self, claims: Claims) -> bool:
        if self.claim == "email":
            address = _verified_email(claims)
            # The role's value is a whole address, or a domain written as `*@example.com`.
            return address is not None and self.value.lower() in (address, f"*@{address.rpartition('@')[2]}")
        claimed = _find_claim(claims, self.claim)
        return self.value in claimed if isinstance(claimed, list) else self.value == claimed


@dataclass(frozen=True, slots=True)
class UserSession:
    """A signed-in user, and the role that admitted them."""

    issuer: str
    subject: str
    name: str
    role: Role


def parse_role(text: str) -> Role:
    """Parse `CLAIM=VALUE:TENANT:SCOPE`, or raise `ValueError`."""
    match = _ROLE.fullmatch(text)
    if match is None or not text.isprintable():
        raise ValueError("write a role as CLAIM=VALUE:TENANT:SCOPE")
    return Role(match[1], match[2], match[3], Scope(match[4]))


def issuer_names(issuer: str) -> tuple[str, ...]:
    """Return the values that a provider's ID tokens may have in `iss`."""
    return _GOOGLE_ISSUERS if issuer in _GOOGLE_ISSUERS else (issuer,)


def find_role(roles: Iterable[Role], claims: Claims) -> Role | None:
    return next((role for role in roles if role.matches(claims)), None)


def missing_claim(roles: Iterable[Role], claims: Claims) -> str | None:
    """Return a claim that the ID token lacks and that could change the user's role, or None if the token decides it."""
    for role in roles:
        needed = sorted(_EMAIL_CLAIMS) if role.claim in _EMAIL_CLAIMS else [role.claim]
        for name in needed:
            if _find_claim(claims, name) is _ABSENT:
                return name
        if role.matches(claims):
            break
    return None


def add_user_info(roles: Iterable[Role], claims: Claims, info: Claims) -> Claims:
    """Return the ID token's `claims`, plus those that only the UserInfo response, `info`, has."""
    merged = {**info, **claims}
    # The merge is shallow, so an object in the token can hide a nested claim in `info`, such as `realm.roles`. If a
    # role needs such a claim, copy it under its whole dotted path.
    for role in roles:
        value = _find_claim(info, role.claim)
        if value is not _ABSENT and _find_claim(merged, role.claim) is _ABSENT:
            merged[role.claim] = value
    # An address and its verification must come from the same source.
    email_source = claims if "email" not in info or _EMAIL_CLAIMS.issubset(claims) else info
    others = {name: value for name, value in merged.items() if name not in _EMAIL_CLAIMS}
    return others | {name: email_source[name] for name in _EMAIL_CLAIMS if name in email_source}


def explain_no_role(roles: Sequence[Role], claims: Claims) -> str:
    """Say why no role matches. The text shows the user's own claims, but not the values that would grant access."""
    causes = (explain_claim(name, claims) for name in dict.fromkeys(role.claim for role in roles))
    return " ".join((f"{display_name(claims)} cannot sign in.", *causes))


def explain_claim(name: str, claims: Claims) -> str:
    """Say why the roles that use a claim do not match."""
    value = _find_claim(claims, name)
    if value is _ABSENT:
        # Microsoft Entra sends `_claim_names` or `hasgroups` in place of a list that is too long.
        elsewhere = claims.get("_claim_names")
        if name == "groups" and (claims.get("hasgroups") or (isinstance(elsewhere, dict) and name in elsewhere)):
            return (
                "You are in too many groups for the identity provider to list them (group overage). "
                "Ask an operator to use app roles, or to send only the groups that are assigned to Relay."
            )
        return (
            f"The identity provider sent no '{name}' claim. "
            "Ask an operator to check your assignments there, the claims that it sends, and RELAY_OIDC_SCOPES."
        )
    if name == "email" and (problem := _email_problem(claims)):
        return problem
    quoted = json.dumps(value)
    if len(quoted) > _MAX_SHOWN_LENGTH:
        quoted = f"{quoted[:_MAX_SHOWN_LENGTH]}..."
    if not isinstance(value, str | list):
        return f"Your '{name}' claim is {quoted}, but a role matches only text or a list of texts."
    return f"No role matches your '{name}' claim, {quoted}. Ask an operator to add one to RELAY_OIDC_ROLES."


def readable_name(claims: Claims) -> str | None:
    """Return the user's name, if any. A verified address comes first, because users can often edit other names."""
    names = (_verified_email(claims), *map(claims.get, _NAME_CLAIMS))
    for name in names:
        if isinstance(name, str) and name.strip() and name.isprintable():
            return name
    return None


def display_name(claims: Claims) -> str:
    return (readable_name(claims) or str(claims["sub"]))[:MAX_NAME_LENGTH]


def _find_claim(claims: Claims, path: str) -> object:
    """Return the claim at a dotted path, or `_ABSENT`. Names can contain dots, so the longest one is tried first."""
    if path in claims:
        return claims[path]
    name = path
    while name := name.rpartition(".")[0]:
        inner = claims.get(name)
        if isinstance(inner, dict):
            value = _find_claim(inner, path.removeprefix(f"{name}."))
            if value is not _ABSENT:
                return value
    return _ABSENT


def _verified_email(claims: Claims) -> str | None:
    return None if _email_problem(claims) else str(claims["email"]).lower()


def _email_problem(claims: Claims) -> str | None:
    """Say why the user's address cannot match a role, or return None if it can."""
    address = claims.get("email")
    # Outside ASCII, lowercasing can turn one address into another: the Kelvin sign becomes `k`.
    if not (isinstance(address, str) and address.isascii() and "@" in address):
        return "Your 'email' claim is not an ASCII email address. Ask an operator to match another claim."
    if "email_verified" not in claims:
        return "The identity provider sent no 'email_verified' claim. Ask an operator to match a claim besides 'email'."
    # Some providers send the flag as a string.
    if claims["email_verified"] not in (True, "true"):
        return "Your email address is not verified ('email_verified'). Verify it at the identity provider."
    # A personal Google account keeps a verified company address after its owner leaves the company. Such an account
    # has no `hd` (hosted domain) claim.
    if claims.get("iss") in _GOOGLE_ISSUERS and not (claims.get("hd") or address.endswith("@gmail.com")):
        return "A personal Google account does not prove a company address. Use your Google Workspace account."
    return None
