"""Group commit: append events to the journal in batches and wait for the quorum."""
