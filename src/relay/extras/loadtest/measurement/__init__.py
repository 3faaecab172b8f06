"""Measure latency, CPU time and memory during a benchmark."""
