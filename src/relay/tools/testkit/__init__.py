"""A test receiver that simulates well-behaved and misbehaving endpoints.

The first path segment selects a mode, such as `/ok`, `/verify` or `/hang`. The rest of the path is free, so it can
distinguish endpoints. Requests are recorded, up to a limit, and can be queried. `verification` deliberately shares no
code with Relay's signing, so that a mistake in one is not repeated in the other.
"""
