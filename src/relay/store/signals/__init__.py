"""Record and read the three health signals, and the workload that is shown with them."""
