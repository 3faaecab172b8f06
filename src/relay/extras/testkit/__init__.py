"""A test receiver that simulates well-behaved and misbehaving endpoints.

The first path segment selects a behavior (a mode), such as `/ok`, `/verify` or `/hang`. Add further segments to tell
endpoints apart. The receiver records recent requests, which you can query.

Signature verification shares no code with Relay's signing, so that one bug cannot affect both.
"""
