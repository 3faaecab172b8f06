"""Dump and load the database, and prepare a restored database for use."""
