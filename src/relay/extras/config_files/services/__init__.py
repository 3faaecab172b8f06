"""Export a tenant's configuration as one document, and apply such a document."""
