"""Measure the working tree and an earlier commit in one run.

Each version is a black box that is driven through the released commands, settings and HTTP API. The database, the load
generator and the sink always come from the working tree.
"""
