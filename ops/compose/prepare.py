"""The `init` step of docker-compose.yml: generate an encryption key, run migrations and create the first API key.

It is safe to run repeatedly. Both keys are stored in a volume, in files that only Relay's user can read, and are never
printed.
"""

import json
import os
import subprocess
import sys
from pathlib import Path

RELAY = "relay"


def main() -> None:
    """Run each step that is still needed."""
    secret_key, api_key = Path(os.environ["RELAY_SECRET_KEYS_FILE"]), Path(os.environ["API_KEY_FILE"])
    if not secret_key.exists():
        # The key file does not exist yet, so Relay must not try to read it.
        environment = {name: text for name, text in os.environ.items() if name != "RELAY_SECRET_KEYS_FILE"}
        write_private_file(secret_key, run("admin", "secret-key", environment=environment))
    run("migrate")
    if not api_key.exists():
        write_private_file(
            api_key, json.loads(run("keys", "create", "--local", "--scope", "admin", "--json"))["secret"]
        )
    log(f"Ready. To print the first API key, run: docker compose exec gateway cat {api_key}")


def run(*arguments: str, environment: dict[str, str] | None = None) -> str:
    """Run a Relay command and return its output. If it fails, exit with its status: it has printed the reason."""
    result = subprocess.run([RELAY, *arguments], env=environment, stdout=subprocess.PIPE, text=True, check=False)
    if result.returncode:
        sys.exit(result.returncode)
    return result.stdout


def write_private_file(path: Path, text: str) -> None:
    """Atomically create a file that only its owner can read."""
    temporary = path.with_name(f".{path.name}.new")
    temporary.unlink(missing_ok=True)
    descriptor = os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode=0o600)
    with os.fdopen(descriptor, "w", encoding="ascii") as file:
        file.write(text.strip() + "\n")
        file.flush()
        os.fsync(file.fileno())
    temporary.rename(path)
    log(f"Created {path}")


def log(line: str) -> None:
    print(line, file=sys.stderr)  # noqa: T201 - stderr is the container's log


if __name__ == "__main__":
    main()
