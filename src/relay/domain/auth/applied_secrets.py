"""Remember the secrets that `relay apply` last set on a source or an endpoint.

If a file still has such a secret, and Relay has another, the secret was rotated since. An apply must not undo that.
"""

from dataclasses import dataclass, field

from relay.domain.auth.revocations import MAX_FIELDS, FieldPath, SecretsByField, fingerprint
from relay.domain.auth.secret import Secret


@dataclass(frozen=True, slots=True)
class AppliedSecrets:
    """The fingerprints of each field's secrets, most recently applied last. Store them only encrypted."""

    fingerprints: dict[FieldPath, set[str]] = field(default_factory=dict, repr=False)

    def knows(self, path: FieldPath) -> bool:
        return path in self.fingerprints

    def matches(self, path: FieldPath, secrets: set[Secret]) -> bool:
        return self.fingerprints.get(path) == set(map(fingerprint, secrets))

    def after_apply(self, applied: SecretsByField) -> AppliedSecrets:
        """Replace the fields in `applied`. The others stay, because another file may state them."""
        fingerprints = {path: known for path, known in self.fingerprints.items() if path not in applied}
        for path, secrets in applied.items():
            fingerprints[path] = set(map(fingerprint, secrets))
        return AppliedSecrets(dict(list(fingerprints.items())[-MAX_FIELDS:]))
