"""Store the signing secrets registered with the test receiver of `relay up --dev`.

Endpoints persist across restarts, so the receiver must keep their secrets too. Otherwise it would return 401 and every
delivery would become a dead letter. The file is written atomically and only its owner can read it.
"""

import json
from collections.abc import Mapping
from pathlib import Path

from relay.domain.auth.secret import Secret
from relay.embedded.files import read_or_none
from relay.extras.testkit.keyring import RegisteredSecrets
from relay.portability.atomic_files import write_atomically
from relay.process.errors import CannotRun

SECRETS_FILE = "receiver-secrets"


def read_receiver_secrets(path: Path) -> RegisteredSecrets:
    """Return the stored secrets, which are empty if there is no file. May raise `CannotRun`."""
    advice = "Delete it and register the receiver's secrets again."
    try:
        text = read_or_none(path)
        stored = {} if text is None else json.loads(text)
    except OSError as error:
        raise CannotRun(f"Cannot read {path}: {error.strerror}. Run Relay as the file's owner.") from error
    except ValueError as error:
        raise CannotRun(f"{path} is corrupt. {advice}") from error
    if not isinstance(stored, Mapping) or not all(isinstance(texts, list) for texts in stored.values()):
        raise CannotRun(f"{path} is corrupt. {advice}")
    return {name: tuple(Secret(str(text)) for text in texts) for name, texts in stored.items()}


def write_receiver_secrets(path: Path, registered: RegisteredSecrets) -> None:
    """Save the secrets. May raise `OSError`."""
    path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    write_atomically(
        path, json.dumps({name: [secret.expose() for secret in secrets] for name, secrets in registered.items()})
    )
