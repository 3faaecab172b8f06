"""The composition root, which creates clocks, sockets and pools and wires the other packages together.

`gateway`, `dispatcher` and `receiver` are the worker programs. `service` runs a pool of one of them, and `up` runs
everything on one machine. Everything started here is stopped here, in order and with a timeout.
"""
