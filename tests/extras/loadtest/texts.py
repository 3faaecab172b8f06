"""Read the data in a report without depending on its wording."""

import re


def numbers(text):
    """Return the numbers in a text, in order. Digits inside a name, as in `p99`, do not count."""
    return [float(found.replace(",", "")) for found in re.findall(r"(?<![\w.])\d+(?:,\d{3})*(?:\.\d+)?", text)]


def has_line_with(text, *wanted):
    """Return whether one line of the text holds all of these numbers."""
    return any(set(wanted) <= set(numbers(line)) for line in text.splitlines())


def wording(text):
    """Return the text without numbers or padding. Two reports with different verdicts differ in this."""
    return re.sub(r"[\d,. ]+", " ", text)
