"""The HTTP/1.1 server: ASGI on an inherited socket, with TLS, limits and a graceful shutdown."""
