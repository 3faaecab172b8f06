"""Rules for events: envelopes, routing, schemas and receipts."""
