"""Which names in a client certificate can identify a source."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.domain.auth.certificate import (
    MAX_SUBJECT_LENGTH,
    InvalidSubject,
    SubjectAltNames,
    certificate_subjects,
    fingerprint_subject,
    normalize_subject,
)


@pytest.mark.parametrize(
    ("alt_names", "common_names", "expected"),
    [
        (SubjectAltNames(["a.example.com", "b.example.com"]), [], ("a.example.com", "b.example.com")),
        (SubjectAltNames(["A.Example.com"]), [], ("a.example.com",)),
        (SubjectAltNames(["a.example.com", "A.EXAMPLE.COM"]), [], ("a.example.com",)),
        (SubjectAltNames(uris=["spiffe://Mesh/Billing"], emails=["Ops@Example.com"]), [],
         ("spiffe://Mesh/Billing", "Ops@Example.com")),
        # If subject alternative names are present, even as an empty list, the common name is ignored.
        (SubjectAltNames(["a.example.com"]), ["b.example.com"], ("a.example.com",)),
        (SubjectAltNames(), ["b.example.com"], ()),
        (None, ["Warehouse 7"], ("Warehouse 7",)),
        (None, ["Billing"], ("billing",)),
        (None, ["one", "two"], ()),
        (None, [], ()),
        # Wildcards and noncanonical hostnames are ignored.
        (SubjectAltNames(["*.example.com", "a.example.com"]), [], ("a.example.com",)),
        (SubjectAltNames(["a.example.com."]), [], ()),
        (SubjectAltNames(["a..example.com", "-a.example.com", "a b", ""]), [], ()),
        # One deceptive name invalidates the whole certificate.
        (SubjectAltNames(["a.example.com\0.evil.example", "b.example.com"]), [], ()),
        (SubjectAltNames(["b.example.com"], uris=["spiffe://mesh/\0"]), [], ()),
        (SubjectAltNames(["b.example.com"], emails=[" ops@example.com"]), [], ()),
        (None, ["billing\0"], ()),
        # A fingerprint is computed from the certificate, so a signed name must not pass as one.
        (SubjectAltNames(uris=["sha256:" + "ab" * 32, "SHA256:" + "ab" * 32]), [], ()),
        (None, ["sha256:" + "ab" * 32], ()),
    ],
)  # fmt: skip
def test_certificate_subjects_include_only_valid_names(
    alt_names: SubjectAltNames | None, common_names: list[str], expected: tuple[str, ...]
) -> None:
    assert certificate_subjects(alt_names, common_names) == expected


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("Billing.Example.COM", "billing.example.com"),
        ("Warehouse 7", "Warehouse 7"),
        ("spiffe://Mesh/Billing", "spiffe://Mesh/Billing"),
        ("sha256:" + "AB" * 32, "sha256:" + "ab" * 32),
        ("SHA256:" + ":".join(["AB"] * 32), "sha256:" + "ab" * 32),
        ("Ä" * MAX_SUBJECT_LENGTH, "Ä" * MAX_SUBJECT_LENGTH),
    ],
)
def test_subject_is_normalized(text: str, expected: str) -> None:
    assert normalize_subject(text) == expected


@pytest.mark.parametrize(
    "text",
    ["", "x" * (MAX_SUBJECT_LENGTH + 1), "billing\0", " billing", "billing ", "a\nb", "*.example.com", "a.*", "a.b.",
     "sha256:", "sha256:" + "ab" * 31, "sha256:" + "xy" * 32],
)  # fmt: skip
def test_invalid_subject_is_rejected(text: str) -> None:
    with pytest.raises(InvalidSubject):
        normalize_subject(text)


@given(st.text(max_size=40))
def test_normalization_is_idempotent(text: str) -> None:
    try:
        subject = normalize_subject(text)
    except InvalidSubject:
        return
    assert normalize_subject(subject) == subject


@given(st.lists(st.text(max_size=30), max_size=4), st.lists(st.text(max_size=30), max_size=4), st.booleans())
def test_certificate_name_is_never_fingerprint(hosts: list[str], others: list[str], has_alt_names: bool) -> None:
    names = certificate_subjects(SubjectAltNames(hosts, others, others) if has_alt_names else None, hosts)
    assert not any(name.startswith("sha256:") for name in names)
    assert all(normalize_subject(name) == name for name in names)


def test_fingerprint_is_valid_subject() -> None:
    assert normalize_subject(fingerprint_subject(bytes(32))) == "sha256:" + "0" * 64
