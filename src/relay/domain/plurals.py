"""Make a word agree with a number."""


def inflect(count: float, singular: str, plural: str | None = None) -> str:
    """Return the form that agrees with `count`. The default plural adds an "s"."""
    if count == 1:
        return singular
    return plural or f"{singular}s"


def count_of(count: int, singular: str, plural: str | None = None) -> str:
    """Return a number with its noun, such as "1 event" or "2,500 deliveries"."""
    return f"{count:,} {inflect(count, singular, plural)}"
