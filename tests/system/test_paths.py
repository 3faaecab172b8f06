"""Follow the README and the manual's paths, and compare the output that they show with the real one."""

from contextlib import closing

import pytest

from tests.support.doc_blocks import pages, starts_relay
from tests.support.reader import Reader

pytestmark = pytest.mark.requires_tool("bash", "curl", "jq", "make", "openssl")


@pytest.mark.parametrize("page", [page for page in pages() if starts_relay(page)], ids=lambda page: page.name)
def test_page_shows_what_its_reader_sees(page, embedded_installation):
    with closing(Reader(embedded_installation.directory)) as reader:
        reader.follow(page)
