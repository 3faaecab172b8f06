"""Routes for receipts and deliveries."""
