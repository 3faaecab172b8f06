"""Exports of attempts."""
