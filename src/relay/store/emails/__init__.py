"""Storage for failure emails."""
