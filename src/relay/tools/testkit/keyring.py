"""The secrets that `/verify` accepts.

`/verify/<name>` uses the secrets registered for that name, or else the default ones. When a limit is reached, the
oldest secret or name is evicted.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping

from relay.domain.auth.secret import Secret

SECRETS_PER_NAME = 100
NAMES = 1_000
EVERYONE = ""
"""The name whose secrets apply to every path without its own."""

Taught = Mapping[str, tuple[Secret, ...]]
"""Secrets by name, newest first."""


def _nowhere(_: Taught) -> None:
    """Do nothing."""


class Keyring:
    """Secrets by name, newest first.

    `configured` secrets are defaults that rank after registered ones. `registered` restores an earlier state. `persist`
    is called after each change. If it raises, the exception propagates but the change still applies.
    """

    def __init__(self, *given: Secret, taught: Taught | None = None, keep: Callable[[Taught], None] = _nowhere) -> None:
        self._given = given
        self._by_name: dict[str, tuple[Secret, ...]] = {EVERYONE: (), **(taught or {})}
        self._keep = keep

    def add(self, secret: Secret, name: str = EVERYONE) -> None:
        """Register a secret as the newest for a name."""
        older = tuple(known for known in self._by_name.get(name, ()) if known != secret)
        self._by_name[name] = (secret, *older)[:SECRETS_PER_NAME]
        if len(self._by_name) > NAMES:
            del self._by_name[next(known for known in self._by_name if known != EVERYONE)]
        self._keep(self._by_name)

    def secrets_for(self, name: str) -> tuple[Secret, ...]:
        """Return the secrets that apply to a name, newest first."""
        own = self._by_name.get(name)
        if own and name != EVERYONE:
            return own
        taught = self._by_name[EVERYONE]
        return (*taught, *(each for each in self._given if each not in taught))

    def forget(self, name: str | None = None) -> None:
        """Remove the secrets of one name, or all secrets."""
        if name is None:
            self._by_name = {EVERYONE: ()}
        elif name == EVERYONE:
            self._by_name[EVERYONE] = ()
        else:
            self._by_name.pop(name, None)
        if name is None or name == EVERYONE:
            self._given = ()
        self._keep(self._by_name)
