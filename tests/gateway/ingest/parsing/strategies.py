"""Generate JSON values."""

from hypothesis import strategies as st

any_text = st.text(st.characters(exclude_categories=()))
json_values = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats(allow_nan=False, allow_infinity=False) | any_text,
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(any_text, inner, max_size=3),
    max_leaves=10,
)


def ignore_integer(_: str) -> int:
    """Skip integer conversion, which Python rejects for thousands of digits. An integer is never a valid type."""
    return 0
