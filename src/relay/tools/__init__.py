"""Tools that ship with Relay: the test receiver and the load tester."""
