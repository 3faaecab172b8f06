"""Run the backup commands."""

import json


def run(installation, *arguments):
    result = installation.run(*map(str, arguments))
    assert result.returncode == 0, result.stdout + result.stderr
    return json.loads(result.stdout)


def assert_fails(installation, *arguments):
    result = installation.run(*map(str, arguments))
    assert result.returncode == 1, result.stdout + result.stderr
    assert "Traceback" not in result.stderr


def keys_of(installation):
    if installation.dsn is None:
        return {"RELAY_SECRET_KEYS_FILE": str(installation.directory / "data" / "secret-keys")}
    return {"RELAY_SECRET_KEYS": installation.environment["RELAY_SECRET_KEYS"]}
