"""A cursor does not reveal which block a search reads next."""

from base64 import b64encode

import pytest

from relay.domain.auth.secret import Secret
from relay.store.encryption.vault import Vault, new_key
from relay.store.search.cursors import SearchCursors
from relay.store.search.events import SearchPosition
from relay.store.search.matcher import SearchPass
from relay.web.paging import CursorCodec, Paginator
from tests.store.search.support import receipt_at

KEY = new_key()
CURSORS = SearchCursors(Vault([KEY]))
AT_BLOCK = SearchPosition(receipt_at(1), SearchPass.WORDS, receipt_at(2))


def test_position_is_hidden_and_survives_a_new_key():
    raw = CURSORS.write(AT_BLOCK)
    assert AT_BLOCK.before.bytes not in raw
    assert raw != CURSORS.write(AT_BLOCK)
    assert SearchCursors(Vault([new_key(), KEY])).read(raw) == AT_BLOCK


def test_encrypted_position_fits_a_cursor():
    listing = Paginator("receipts", CursorCodec(CURSORS.write, CURSORS.read))
    assert listing.read_cursor(listing.write_cursor(AT_BLOCK)) == AT_BLOCK


def test_first_pass_has_the_released_format():
    receipt = receipt_at(1)
    assert CURSORS.write(SearchPosition(receipt)) == receipt.bytes
    assert CURSORS.read(receipt.bytes) == SearchPosition(receipt)


def test_other_bytes_are_rejected():
    secret = Vault([KEY]).encrypt(Secret(b64encode(AT_BLOCK.to_bytes()).decode()))
    for raw in (b"", AT_BLOCK.to_bytes(), secret, SearchCursors(Vault([new_key()])).write(AT_BLOCK)):
        with pytest.raises(ValueError, match="cursor"):
            CURSORS.read(raw)
