"""Load tests that measure Relay's throughput, latency and resource use.

Deliveries go to a minimal sink; use the testkit's receiver for behavior tests. The sink and the load generator are
cheap and report their own CPU time, so their cost is not attributed to Relay.
"""
