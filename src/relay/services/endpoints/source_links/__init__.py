"""The link between a source and the endpoints that get its events, such as a vendor's handlers."""
