"""Tests for individual console pages."""
