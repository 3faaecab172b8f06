"""Store the secrets registered with the test receiver of `relay up --dev`.

Endpoints outlive the receiver. Without their secrets it would return 401 and every delivery would become a dead letter.
The file is written atomically and only its owner can read it.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path

from relay.domain.auth.secret import Secret
from relay.process.errors import CannotRun
from relay.tools.embedded.files import place, read_or_none
from relay.tools.testkit.keyring import Taught

FILE = "receiver-secrets"
"""The file's name in the data directory."""


def read_taught(path: Path) -> Taught:
    """Return the stored secrets, which are empty if there is no file. May raise `CannotRun`."""
    advice = "Delete it and register the receiver's secrets again."
    try:
        text = read_or_none(path)
        known = {} if text is None else json.loads(text)
    except OSError as fault:
        raise CannotRun(f"Cannot read {path}: {fault.strerror}. Run Relay as the file's owner.") from fault
    except ValueError as fault:
        raise CannotRun(f"{path} is corrupt. {advice}") from fault
    if not isinstance(known, Mapping) or not all(isinstance(each, list) for each in known.values()):
        raise CannotRun(f"{path} is corrupt. {advice}")
    return {name: tuple(Secret(str(text)) for text in texts) for name, texts in known.items()}


def write_taught(path: Path, taught: Taught) -> None:
    """Save the secrets. May raise `OSError`."""
    path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    place(path, json.dumps({name: [each.expose() for each in secrets] for name, secrets in taught.items()}))
