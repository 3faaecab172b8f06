"""Recover the events that an endpoint missed."""
