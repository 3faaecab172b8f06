"""Read receipts, deliveries and signals."""
