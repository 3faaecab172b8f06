"""Rollups of delivery attempts, and the health of customers."""
