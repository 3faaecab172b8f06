"""Payload filters, which narrow an endpoint's subscription by the content of events."""
