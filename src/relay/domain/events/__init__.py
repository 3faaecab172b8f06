"""Rules for events: envelopes, routing and receipts."""
