"""Every operating system feature that Linux has and macOS lacks, each with a portable fallback.

The modules test for a feature when they use it, and not for a platform. No other package may use these features;
`tests/portability/test_boundary.py` enforces that.
"""
