"""Relay's business rules and records, as pure functions and values.

Nothing in this package does I/O, reads a clock, generates random numbers, awaits or logs. Callers pass in timestamps,
jitter and entropy.
"""
