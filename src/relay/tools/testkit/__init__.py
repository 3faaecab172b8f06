"""A test receiver that simulates well-behaved and misbehaving endpoints.

The first path segment selects a mode, such as `/ok`, `/verify` or `/hang`. You can add any further segments to
distinguish endpoints. Requests are recorded, up to a limit, and can be queried. `verification` deliberately shares no
code with Relay's signing, so that a signing bug is not repeated in the verifier.
"""
