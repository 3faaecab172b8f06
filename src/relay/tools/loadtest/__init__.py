"""Load tests that measure Relay's throughput, latency and resource use.

Deliveries go to the sink, a minimal HTTP server. To test behavior rather than performance, use the receiver in
`testkit`. The sink and the load generator use little CPU time and report it separately, so it is not attributed to
Relay.
"""
