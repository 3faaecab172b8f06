"""The mark of an event that `relay sources test` sent through a vendor source.

Such an event goes only to the endpoints that have its source when it is sent, because any other may be a third party's.
A resend by ID can repeat those deliveries, but never adds one. Replays and recoveries skip them.

Each delivery gets one attempt. A handler may never accept a test, and retries would delay its real events.
A delivery that fails is discarded at once, so it is never counted, reported or resent as a dead letter.
"""

TEST_MARK = ("relay-test", "true")
"""The stored header. Senders cannot set it, and erasure keeps it. The SQL function `is_source_test` reads it."""
