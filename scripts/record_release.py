"""Record the interface and a database of the installed version of Relay in tests/released/<version>/.

Run it as `make record-release` on the commit that you release. See RELEASING.md.
"""

import re
import shutil
import sys
import tempfile
from pathlib import Path

from relay import __version__
from tests.released import interface
from tests.released.chores import open_chores
from tests.released.database import recorder

ROOT = Path(__file__).resolve().parents[1]
RELEASES = ROOT / "tests" / "released"


def main() -> None:
    """Record both guards, unless this version is already recorded. Delete the previous release's interface."""
    if not re.fullmatch(r"\d+\.\d+\.\d+", __version__):
        sys.exit(f"{__version__} is not a release. Set the version first, as RELEASING.md describes.")
    target = RELEASES / __version__
    if target.exists():
        sys.exit(f"Relay {__version__} is already recorded in {target}. Raise the version to record a new release.")
    if chores := open_chores(ROOT, __version__):
        sys.exit("\n".join([f"Relay {__version__} is not ready to be released:", *chores]))
    # Record elsewhere first, so that a failure does not leave an incomplete release behind.
    with tempfile.TemporaryDirectory() as temporary:
        staging = Path(temporary) / __version__
        staging.mkdir()
        interface.record(staging)
        recorder.record(staging)
        outdated = list(RELEASES.glob("[0-9]*/interface"))
        shutil.copytree(staging, target)
    for directory in outdated:
        shutil.rmtree(directory)
    sys.stdout.write(f"Recorded Relay {__version__} in {target}. Commit this directory.\n")


if __name__ == "__main__":
    main()
