"""Describe the counts of deliveries by outcome."""

from relay.domain.plurals import count_of


def share(part: int, whole: int) -> str:
    """Format a percentage. It rounds down, so that 100% means all."""
    return f"{1000 * part // whole / 10:.1f}%" if whole else "-"


def skipping_note(endpoints: int) -> str:
    subject = count_of(endpoints, "endpoint was", "endpoints were")
    return f"{subject} disabled. An event that passed a turned-off endpoint counts only once you resend it."
