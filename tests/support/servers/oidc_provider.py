"""Run npm's `oidc-provider` on loopback, with one client named `relay`."""

import shutil
from contextlib import contextmanager
from pathlib import Path

from tests.support.installation import Service, free_port
from tests.support.tools import node, node_modules

CLIENT_SECRET = "client+secret/1"


@contextmanager
def oidc_provider(directory, callback="http://127.0.0.1/unused"):
    """Yield the issuer's URL."""
    (directory / "node_modules").symlink_to(node_modules())
    script = shutil.copy(Path(__file__).with_suffix(".mjs"), directory)
    args = (str(script), str(free_port()), CLIENT_SECRET, callback)
    service = Service("provider", args, {}, directory / "provider.log", program=Path(node()))
    service.start()
    try:
        yield service.url
    finally:
        service.kill()
