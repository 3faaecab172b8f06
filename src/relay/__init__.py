"""Relay: send and receive webhooks, with a receipt for every event.

Importing this package has no side effects. The build reads the version number from this file.
"""

__version__ = "0.15.0"
