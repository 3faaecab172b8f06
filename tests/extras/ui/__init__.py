"""Tests of the components that the console and the portal share."""
