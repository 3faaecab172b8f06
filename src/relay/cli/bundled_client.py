"""Load the copy of the Python client that ships with Relay, which has the outbox's schema, forwarder and commands.

A checkout keeps it in `clients/python`. `setup.py` runs this module to copy it into a wheel, so it can import only the
standard library. The copy is inside Relay's package, so it shares no file with an installed relay-webhooks-client.
"""

import shutil
import sys
from pathlib import Path

PACKAGED = Path(__file__).with_name("bundled")
_CHECKOUT = (Path(__file__).parent / "../../../clients/python/src").resolve()
_PACKAGE = "relay_client"


def use_bundled_client() -> None:
    """Make later imports of `relay_client` find Relay's copy, even if another version is installed."""
    sys.path.insert(0, str(PACKAGED if PACKAGED.is_dir() else _CHECKOUT))


def copy_client(directory: Path) -> None:
    """Replace the copy in `directory` with the checkout's client. Raise `OSError` if the checkout lacks it."""
    if directory.exists():
        shutil.rmtree(directory)
    shutil.copytree(_CHECKOUT / _PACKAGE, directory / _PACKAGE, ignore=shutil.ignore_patterns("__pycache__"))
