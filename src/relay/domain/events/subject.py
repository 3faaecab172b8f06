"""An event's subject: the sender's name for the person or record that the event is about, for erasure and search.

A subject is hashed as soon as it is parsed. Error messages never include it.
"""

import hashlib

MAX_SUBJECT_CHARACTERS = 255


class InvalidSubject(ValueError):
    """The text cannot be a subject."""


def check_subject(text: str) -> str:
    """Return the subject unchanged, or raise `InvalidSubject`."""
    # HTTP drops spaces around a header's value, so a subject with such spaces could be spelled in two ways.
    if not (0 < len(text) <= MAX_SUBJECT_CHARACTERS and text.isprintable() and text == text.strip()):
        raise InvalidSubject(
            f"A subject must be 1 to {MAX_SUBJECT_CHARACTERS} printable characters, without leading or trailing spaces"
        )
    return text


def subject_digest(text: str) -> bytes:
    """Return the subject's SHA-256, which the database hashes again with its key. Raise `InvalidSubject`."""
    return hashlib.sha256(check_subject(text).encode()).digest()


def nearest_subject(header: bytes) -> str:
    """Turn any header value into a valid subject, or into "" if it is blank. A valid subject stays as it is."""
    try:
        text = header.decode()
    except UnicodeDecodeError:
        text = header.decode("latin-1")  # JavaScript's fetch sends this encoding.
    text = text.strip()[:MAX_SUBJECT_CHARACTERS].rstrip()
    return "".join(character if character.isprintable() else "\N{REPLACEMENT CHARACTER}" for character in text)
