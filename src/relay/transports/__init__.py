"""Validate endpoints, build requests and interpret responses, with one directory per transport.

Other packages reach a transport through `registry`. Only connectors use I/O, a clock or randomness.
"""
