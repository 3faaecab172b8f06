"""Check that a service's settings can be pasted from the manual into an environment file."""

import re

import pytest

from relay.settings import read
from relay.settings.loader import variable_warnings
from tests.support.doc_blocks import SHELL, all_blocks

SETTING = re.compile(r"^(RELAY_\w+|DATABASE_URL)=", re.MULTILINE)
SETTINGS_BLOCKS = [block for block in all_blocks() if block.language == "ini" and SETTING.search(block.text)]


@pytest.mark.parametrize("block", SETTINGS_BLOCKS, ids=str)
def test_settings_load_without_a_shell(block):
    lines = [line for line in block.text.splitlines() if not line.startswith("#")]
    environment = dict(line.split("=", 1) for line in lines)
    assert all(name.isidentifier() for name in environment)
    read(environment)
    assert variable_warnings(environment) == []


def test_no_block_only_exports_settings():
    for block in all_blocks():
        if block.language == SHELL:
            assert not all(line.startswith("export ") for line in block.text.splitlines()), str(block)
