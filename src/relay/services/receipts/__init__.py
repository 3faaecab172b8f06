"""Receipts, deliveries and acknowledgments."""
