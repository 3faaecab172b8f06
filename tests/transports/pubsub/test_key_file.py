"""Key files as people save them."""

from base64 import b64decode, encodebytes

import pytest

from relay.transports.pubsub.credentials import normalize_key_file
from relay.transports.pubsub.rsa_key import can_sign
from tests.support.servers.pubsub import KEY_ID, key_file, pem, private_key


@pytest.mark.parametrize(
    "save",
    [
        lambda text: "\ufeff" + text.replace("\n", "\r\n"),
        lambda text: text.replace("\\n", "\n"),
        lambda text: encodebytes(text.encode()).decode(),
    ],
    ids=["windows", "echo", "terraform"],
)
def test_saved_file_gives_the_same_key(save):
    assert normalize_key_file(save(key_file())) == normalize_key_file(key_file())


def test_damage_to_any_part_of_the_key_is_detected():
    begin, *lines, end = pem(private_key(KEY_ID)).splitlines()
    original = b64decode("".join(lines))
    for offset in range(0, len(original), 50):
        damaged = bytearray(original)
        damaged[offset] ^= 1
        assert not can_sign(f"{begin}\n{encodebytes(damaged).decode()}{end}\n"), offset
