"""Decode the files that users give to Relay: events, batches, schemas, secrets and PEM.

The encoding and the line endings that an editor chose do not change the result. Nothing is guessed or repaired: a file
that is broken or ambiguous raises `InvalidFile` with the cause and the line.
"""
