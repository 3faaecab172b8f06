"""The HTTP server: uvicorn on an inherited socket, with TLS and a graceful shutdown."""
