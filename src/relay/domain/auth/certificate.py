"""Match the names in a client certificate against a source's `certificate_subject`.

Names are compared exactly, except that hostnames are case-insensitive. This module does not parse or verify
certificates; the HTTP server does.
"""

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

FINGERPRINT_PREFIX = "sha256:"
"""Prefix of a `certificate_subject` that is a fingerprint (the SHA-256 of the certificate's DER encoding)."""

MAX_SUBJECT_LENGTH = 1000

_DIGEST = re.compile(r"[0-9a-f]{64}")
_LABEL = r"[A-Za-z0-9_](?:[A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?"
_HOST_NAME = re.compile(rf"{_LABEL}(?:\.{_LABEL})*")
_MAX_HOSTNAME_LENGTH = 253


class InvalidSubject(ValueError):
    """The text is not a valid certificate subject. The message is safe to show to the user."""


@dataclass(frozen=True, slots=True)
class SubjectAltNames:
    """The subject alternative names that can identify a source."""

    host_names: Sequence[str] = ()
    uris: Sequence[str] = ()
    emails: Sequence[str] = ()


def normalize_subject(text: str) -> str:
    """Return a `certificate_subject` in the form used for comparison, or raise `InvalidSubject`."""
    if not 1 <= len(text) <= MAX_SUBJECT_LENGTH:
        raise InvalidSubject(f"the certificate subject must be 1 to {MAX_SUBJECT_LENGTH} characters long")
    if not _is_printable(text):
        raise InvalidSubject("the certificate subject must be printable text without leading or trailing spaces")
    if text.lower().startswith(FINGERPRINT_PREFIX):
        digest = text[len(FINGERPRINT_PREFIX) :].replace(":", "").lower()
        if not _DIGEST.fullmatch(digest):
            raise InvalidSubject("a fingerprint must be `sha256:` followed by 64 hexadecimal digits")
        return FINGERPRINT_PREFIX + digest
    if "*" in text or text.endswith("."):
        raise InvalidSubject("the certificate subject must not contain wildcards or end with a dot")
    return _fold_case(text)


def fingerprint_subject(sha256: bytes) -> str:
    return FINGERPRINT_PREFIX + sha256.hex()


def certificate_subjects(alt_names: SubjectAltNames | None, common_names: Sequence[str]) -> tuple[str, ...]:
    """Return the normalized, distinct names by which a certificate can identify a source.

    These are its subject alternative names or, if it lacks that extension, its common name. Invalid names are skipped.
    """
    if alt_names is None:
        # A certificate with several common names is ambiguous, so none of them is used.
        return tuple(_valid_subjects(common_names)) if len(common_names) == 1 else ()
    all_names = (*alt_names.host_names, *alt_names.uris, *alt_names.emails)
    # An unprintable name (one containing NUL, for example) suggests spoofing, so none of the names is trusted.
    if not all(map(_is_printable, all_names)):
        return ()
    hosts = filter(_is_host_name, alt_names.host_names)
    return tuple(dict.fromkeys(_valid_subjects([*hosts, *alt_names.uris, *alt_names.emails])))


def _valid_subjects(names: Iterable[str]) -> Iterable[str]:
    for name in names:
        try:
            # This rejects wildcards and names with a trailing dot, among others.
            subject = normalize_subject(name)
        except InvalidSubject:
            continue
        # Ignore names that start with `sha256:`, so that a certificate cannot claim another one's fingerprint.
        if not subject.startswith(FINGERPRINT_PREFIX):
            yield subject


def _fold_case(name: str) -> str:
    """Lowercase `name` if it is a hostname (RFC 4343). Other names are case-sensitive."""
    return name.lower() if _is_host_name(name) else name


def _is_host_name(name: str) -> bool:
    return len(name) <= _MAX_HOSTNAME_LENGTH and _HOST_NAME.fullmatch(name) is not None


def _is_printable(name: str) -> bool:
    return name.isprintable() and name == name.strip()
