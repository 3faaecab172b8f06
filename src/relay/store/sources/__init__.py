"""Sources, and the requests that they rejected."""
