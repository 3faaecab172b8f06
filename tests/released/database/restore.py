"""Restore a recorded database so that the test does not depend on the age of the recording or on its ports.

Two things are adjusted, both in the database and in the expected responses. Endpoint URLs point to this process's
receiver. Deadlines move as if the recording were one hour old, so retries are due, leases have expired, and rotations
and idempotency keys are still valid. Ids, partitions and all other timestamps keep their real age.
"""

import json
from datetime import UTC, datetime, timedelta

import asyncpg

APPARENT_AGE = timedelta(hours=1)

SETTINGS = {
    "RELAY_CONNECT_TIMEOUT_SECS": "60",
    "RELAY_READ_TIMEOUT_SECS": "60",
    "RELAY_TOTAL_TIMEOUT_SECS": "60",
    "RELAY_LEASE_SECS": "120",
}
"""Timeouts that a busy machine does not reach, for both the recorder and the test."""


class Recording:
    """The recorded files of one release, adjusted to the current time and to `receiver_url`."""

    def __init__(self, directory, receiver_url):
        self._directory = directory
        self._manifest = json.loads((directory / "manifest.json").read_text())
        self._receiver_url = receiver_url
        age = datetime.now(UTC) - datetime.fromisoformat(self._manifest["recorded_at"])
        # Whole seconds, because the API rounds timestamps.
        self._shift = timedelta(seconds=int((age - APPARENT_AGE).total_seconds()))
        self.secret_keys = self._manifest["secret_keys"]
        self.verify_output = self._manifest["verify_output"]
        self.responses = json.loads(self._read("responses.json"), object_hook=self._shift_deadlines)
        self.checks = json.loads(self._read("checks.json"))

    async def restore(self, dsn):
        """Load the dump into an empty database and move its deadlines."""
        connection = await asyncpg.connect(dsn)
        try:
            await connection.execute(self._read("dump.sql"))
            await connection.execute("reset all")  # The dump clears search_path, which triggers need.
            for table, column in self._manifest["deadline_columns"]:
                update = f"update {table} set {column} = {column} + $1"  # noqa: S608 - The names are recorded test data.
                await connection.execute(update, self._shift)
        finally:
            await connection.close()

    def _read(self, name):
        text = (self._directory / name).read_text(encoding="utf-8")
        return text.replace(f"{self._manifest['receiver_url']}/", f"{self._receiver_url}/")

    def _shift_deadlines(self, fields):
        for name in self._manifest["deadline_fields"]:
            if fields.get(name):
                # Only the date and the time of day change. The fraction and the offset keep their recorded format.
                seconds, rest = fields[name][:19], fields[name][19:]
                fields[name] = (datetime.fromisoformat(seconds) + self._shift).isoformat() + rest
        return fields
