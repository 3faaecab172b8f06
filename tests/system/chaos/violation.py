"""The failure of a check."""


class Violation(AssertionError):
    """Relay broke a promise. `make chaos-mutants` reads the check's name from the message."""

    def __init__(self, check, details):
        super().__init__(f"The check {check} failed: {details}")


def expect(check, actual, expected, subject):
    """Check a promise that only one operation can test."""
    if actual != expected:
        raise Violation(check, f"{subject} gave {actual} instead of {expected}")
