"""Tests for the customer portal."""
