"""Replay jobs, and the steps that carry them out."""
