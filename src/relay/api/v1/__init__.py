"""The `/v1` API, with one package per resource."""
