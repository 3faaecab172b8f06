"""Extract data from human-readable messages, so that tests do not depend on their wording."""

import re

_NUMBER = re.compile(r"(?<![\w.])\d+(?:,\d{3})*(?:\.\d+)?(?!\w|\.\d)")


def numbers(text):
    """Return the numbers in the text, in order. Digits inside a name, an id or an IP address do not count."""
    return [float(each.replace(",", "")) for each in _NUMBER.findall(text)]
