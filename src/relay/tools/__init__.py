"""Tools that ship with Relay: the embedded PostgreSQL, the test receiver and the load tester."""
