"""Parse the headers and body of an ingest request into envelopes."""
