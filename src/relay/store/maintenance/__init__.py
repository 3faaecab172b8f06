"""Heartbeats, queue statistics, partitions and retention."""
