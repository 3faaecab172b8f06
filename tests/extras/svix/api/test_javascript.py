"""Every operation through Svix's JavaScript SDK."""

import subprocess
from pathlib import Path

import pytest

from tests.support.tools import node, node_modules


@pytest.mark.slow
@pytest.mark.parametrize("omitted", ["undefined", "null"])
def test_javascript_sdk_drives_every_operation(organization, omitted):
    command = [node(), Path(__file__).with_name("sdk.mjs"), node_modules() / "svix" / "dist" / "index.mjs", omitted]
    environment = {"SVIX_SERVER_URL": organization.server.url, "SVIX_AUTH_TOKEN": organization.key}
    finished = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=300, check=False)
    assert (finished.returncode, finished.stdout) == (0, "done\n"), finished.stderr
