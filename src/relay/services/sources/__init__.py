"""Sources: the applications and vendors that send events, with their handlers, tests and rejected requests."""
