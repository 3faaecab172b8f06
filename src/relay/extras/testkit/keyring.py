"""The secrets that `/verify` accepts.

`/verify/<name>` uses the secrets registered for that name, or else the default ones. When a limit is reached, the
oldest secret or name is evicted.
"""

from collections.abc import Callable, Mapping

from relay.domain.auth.secret import Secret

MAX_SECRETS_PER_NAME = 100
MAX_NAMES = 1_000
DEFAULT_NAME = ""
"""The name under which default secrets are stored. They apply to every path that has no secrets of its own."""

RegisteredSecrets = Mapping[str, tuple[Secret, ...]]
"""Secrets by name, newest first."""


class Keyring:
    """The test receiver's signing secrets, by name, newest first.

    `configured` holds the initial default secrets, and `registered` holds the secrets saved by an earlier run.
    `persist` is called to save each change. If it raises, the change still applies in memory.
    """

    def __init__(
        self,
        *configured: Secret,
        registered: RegisteredSecrets | None = None,
        persist: Callable[[RegisteredSecrets], None] = lambda _: None,
    ) -> None:
        self._configured = configured
        self._by_name: dict[str, tuple[Secret, ...]] = {DEFAULT_NAME: (), **(registered or {})}
        self._persist = persist

    def add(self, secret: Secret, name: str = DEFAULT_NAME) -> None:
        """Register a secret as the newest for a name."""
        older = tuple(known for known in self._by_name.get(name, ()) if known != secret)
        self._by_name[name] = (secret, *older)[:MAX_SECRETS_PER_NAME]
        if len(self._by_name) > MAX_NAMES:
            oldest_name = next(known for known in self._by_name if known != DEFAULT_NAME)
            del self._by_name[oldest_name]
        self._persist(self._by_name)

    def secrets_for(self, name: str) -> tuple[Secret, ...]:
        """Return the secrets that apply to a name, newest first."""
        own = self._by_name.get(name)
        if own and name != DEFAULT_NAME:
            return own
        registered = self._by_name[DEFAULT_NAME]
        # Default secrets that were registered with `add` come before the initial ones.
        return (*registered, *(secret for secret in self._configured if secret not in registered))

    def forget(self, name: str | None = None) -> None:
        """Remove the secrets stored under the given name, or all secrets if no name is given."""
        if name is None:
            self._by_name = {DEFAULT_NAME: ()}
        elif name == DEFAULT_NAME:
            self._by_name[DEFAULT_NAME] = ()
        else:
            self._by_name.pop(name, None)
        if name is None or name == DEFAULT_NAME:
            self._configured = ()
        self._persist(self._by_name)
