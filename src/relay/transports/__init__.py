"""Validate endpoints, build requests and interpret responses, with one directory per transport.

Other packages reach a transport through `registry`. This package is pure: it uses no I/O, clock or randomness.
"""
