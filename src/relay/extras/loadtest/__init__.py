"""Load tests that measure Relay's throughput, latency and resource use.

A load generator posts events, and Relay delivers them to a minimal HTTP server called the sink. Their CPU time is
reported separately from Relay's. To test behavior rather than performance, use the receiver in `testkit`.
"""
