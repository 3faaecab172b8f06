"""Read and list receipts, with their deliveries and attempts."""
