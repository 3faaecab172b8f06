"""Remember the revoked secrets of a source or an endpoint, so that `relay apply` does not restore them.

A secret is revoked if it was replaced outside an apply and without an overlap. Relay keeps the fingerprints of each
field's last revocation. That can cover two secrets, if it also ended an overlap.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from hashlib import sha256

from relay.domain.auth.secret import Secret

FieldPath = tuple[str, ...]
"""A field's place in a configuration file's entry, such as `("oauth2", "client_secret")`."""

SecretsByField = Mapping[FieldPath, set[Secret]]

SECRET: FieldPath = ("secret",)

MAX_FIELDS = 200
"""Users choose the names of headers and variables, so only the latest fields are kept."""


@dataclass(frozen=True, slots=True)
class Revocations:
    """The fingerprints of each field's revoked secrets, oldest revocation first. Store them only encrypted."""

    fingerprints: dict[FieldPath, set[str]] = field(default_factory=dict, repr=False)

    def has(self, path: FieldPath, secret: Secret) -> bool:
        return fingerprint(secret) in self.fingerprints.get(path, ())

    def after_change(self, replaced: SecretsByField, current: SecretsByField) -> Revocations:
        """Revoke the `replaced` secrets. A `current` secret is not revoked, even if it was before."""
        fingerprints = dict(self.fingerprints)
        for path, secrets in replaced.items():
            if revoked := secrets - current.get(path, set()):
                fingerprints.pop(path, None)  # Move the field to the end.
                fingerprints[path] = set(map(fingerprint, revoked))
        kept = {}
        for path in list(fingerprints)[-MAX_FIELDS:]:
            in_use = set(map(fingerprint, current.get(path, ())))
            if remaining := fingerprints[path] - in_use:
                kept[path] = remaining
        return Revocations(kept)


def fingerprint(secret: Secret) -> str:
    return sha256(secret.expose().encode()).hexdigest()
