"""Write events to the journal in batches (group commit), and wait for the replicas to confirm them."""
