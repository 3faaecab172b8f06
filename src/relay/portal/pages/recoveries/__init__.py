"""Catch up on the events that an endpoint missed."""
