"""Restore a recorded database so that the test does not depend on the age of the recording or on its ports.

Two things are adjusted, both in the database and in the expected responses. Endpoint URLs point to this process's
receiver. Deadlines move as if the recording were one hour old, so retries are due, leases have expired, and rotations
and idempotency keys are still valid. Ids, partitions and all other timestamps keep their real age.
"""

import json
import re
from datetime import UTC, datetime, timedelta

import asyncpg
from cryptography.fernet import Fernet

APPARENT_AGE = timedelta(hours=1)

SETTINGS = {
    "RELAY_CONNECT_TIMEOUT_SECS": "60",
    "RELAY_READ_TIMEOUT_SECS": "60",
    "RELAY_TOTAL_TIMEOUT_SECS": "60",
    "RELAY_LEASE_SECS": "120",
    "RELAY_RETAIN_DEAD_DAYS": "3650",
}
"""Settings for both the recorder and the test.

A busy machine does not reach these timeouts. The long retention keeps an old recording's skipped events, and its
disabled endpoints' subscriptions, until the recorded recoveries have run.
"""

_PRIVATE_KEY_TAG = b"private:"
_CIPHERTEXT = re.compile(r"(?<=^INSERT INTO public\.secrets VALUES \('.{36}', '\\x)[0-9a-f]+", re.MULTILINE)
_NOTICE_TIME = re.compile(r'(?<=sent_at": ")[^"]+')

# A time that is years from the recording is no deadline but a marker, such as that of a parked delivery.
_SHIFT = "update {0} set {1} = {1} + $1 where {1} < $2::timestamptz + interval '1 year'"
_SELECT_JSON = "select distinct {1}::text from {0} where {1} is not null"
_REPLACE_JSON = "update {0} set {1} = $2 where {1} = $1"


class Recording:
    """The recorded files of one release, adjusted to the current time and to `receiver_url`."""

    def __init__(self, directory, receiver_url):
        self._directory = directory
        self._manifest = json.loads((directory / "manifest.json").read_text())
        self._receiver_url = receiver_url
        self._recorded_at = datetime.fromisoformat(self._manifest["recorded_at"])
        age = datetime.now(UTC) - self._recorded_at
        # Whole seconds, because the API rounds timestamps.
        self._shift = timedelta(seconds=int((age - APPARENT_AGE).total_seconds()))
        self.secret_keys = self._manifest["secret_keys"]
        self.settings = self._manifest.get("settings", {})
        self.verify_output = self._manifest["verify_output"]
        self.responses = json.loads(self.read("responses.json"), object_hook=self._shift_deadlines)
        if age < timedelta():  # Relay counts no deliveries in the future.
            self.responses = [call for call in self.responses if "/delivery-counts" not in call["name"]]
        self.checks = json.loads(self.read("checks.json"))

    async def restore(self, dsn):
        """Load the dump into an empty database and move its deadlines."""
        connection = await asyncpg.connect(dsn)
        try:
            dump = _CIPHERTEXT.sub(self._redirect_encrypted, self.read("dump.sql"))
            await connection.execute(_NOTICE_TIME.sub(self._postpone_reminder, dump))
            await connection.execute("reset all")  # The dump clears search_path, which triggers need.
            for table, column in self._manifest["deadline_columns"]:
                await connection.execute(_SHIFT.format(table, column), self._shift, self._recorded_at)
            for table, column, key in self._manifest.get("deadline_json_keys", []):
                await self._shift_in_json(connection, table, column, key)
        finally:
            await connection.close()

    async def _shift_in_json(self, connection, table, column, key):
        """Move the times that a JSON column has under `key`, at any depth."""
        times = re.compile(rf'(?<="{key}": ")[^"]+')
        for (recorded,) in await connection.fetch(_SELECT_JSON.format(table, column)):
            shifted = times.sub(lambda match: (datetime.fromisoformat(match[0]) + self._shift).isoformat(), recorded)
            await connection.execute(_REPLACE_JSON.format(table, column), recorded, shifted)

    def read(self, name):
        return self._redirect((self._directory / name).read_text(encoding="utf-8"))

    def _redirect(self, text):
        recorded, current = (url.removeprefix("http:") for url in (self._manifest["receiver_url"], self._receiver_url))
        return re.sub(rf"{re.escape(recorded)}\b", current, text)

    def _redirect_encrypted(self, match):
        """Redirect the URLs that are stored encrypted. Every other secret keeps its recorded bytes."""
        if match[0].startswith(_PRIVATE_KEY_TAG.hex()):
            return match[0]
        fernet = Fernet(self.secret_keys)
        recorded = fernet.decrypt(bytes.fromhex(match[0])).decode()
        redirected = self._redirect(recorded)
        return match[0] if redirected == recorded else fernet.encrypt(redirected.encode()).hex()

    def _postpone_reminder(self, match):
        """Move the time of a recipient's last notice. It never moves back, or it would precede its own problem."""
        return (datetime.fromisoformat(match[0]) + max(self._shift, timedelta())).isoformat()

    def _shift_deadlines(self, fields):
        for name in self._manifest["deadline_fields"]:
            if fields.get(name):
                # Only the date and the time of day change. The fraction and the offset keep their recorded format.
                seconds, rest = fields[name][:19], fields[name][19:]
                fields[name] = (datetime.fromisoformat(seconds) + self._shift).isoformat() + rest
        return fields
