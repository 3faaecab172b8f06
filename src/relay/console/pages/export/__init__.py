"""The export of attempts."""
