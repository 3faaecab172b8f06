"""A server's scripts are replaced before its Relay is, and they stay if the upgrade fails."""

from tests.docs.tree import ROOT
from tests.support.releases import PREVIOUS, ReleasedCode


def test_scripts_of_the_off_site_copies_load_with_the_previous_release(tmp_path):
    previous = ReleasedCode(PREVIOUS, tmp_path)
    for script in ("database.py", "extra_backup.py"):
        previous.load(ROOT / "ops/server" / script)
