"""Make a Relay process trust one CA instead of the system's bundle.

Python imports this at startup if the directory is on `PYTHONPATH`. `TRUSTED_AUTHORITY` names the CA's certificate file.
"""

import os
from pathlib import Path

from relay.net import ca_bundle

ca_bundle.SYSTEM_BUNDLES = (Path(os.environ["TRUSTED_AUTHORITY"]),)  # type: ignore[assignment] # one bundle replaces the whole tuple
