"""The receipt page."""
