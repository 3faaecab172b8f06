"""Check the settings that a tutorial adds to the server."""

import re

from relay.settings import read
from tests.support.doc_blocks import block


def test_rehearsal_allows_the_test_receiver_and_https_notices():
    rehearsal = block("docs/tutorials/send-webhooks.md", "echo RELAY_ALLOWED_PORTS=")
    settings = read(dict(re.findall(r"^echo (RELAY_\w+)=(\S+)", rehearsal.text, re.MULTILINE)))
    assert settings.allowed_ports == {443, 9099}
