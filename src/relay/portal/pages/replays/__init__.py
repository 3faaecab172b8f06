"""Recover failed deliveries and replay missed events."""
