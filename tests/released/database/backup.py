"""A release's backup file, and what a restore of it must contain."""

import json
from datetime import datetime


class Backup:
    """The file is restored unchanged, so its deadlines have their real age and are left out of `responses`."""

    def __init__(self, directory):
        manifest = json.loads((directory / "manifest.json").read_text())
        ignored = manifest["deadline_fields"]
        self.path = directory / "backup.dump"
        self.made_at = datetime.fromisoformat(manifest["recorded_at"])
        self.secret_keys = manifest["secret_keys"]
        self.settings = manifest.get("settings", {})
        # A restore is added to `restores`, and moves the positions of `partitions`.
        self.verify_totals = _without(manifest["verify_output"], {"restores", "partitions"})
        responses = (directory / "responses.json").read_text()
        self.responses = json.loads(responses, object_hook=lambda fields: _without(fields, ignored))


def _without(fields, names):
    return {name: value for name, value in fields.items() if name not in names}
