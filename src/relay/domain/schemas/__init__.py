"""Rules for JSON Schemas: names, dialects and cost limits."""
