"""The container health check: `healthy.py PORT PATH` exits with 0 after a 200 response, and with 1 otherwise.

The images do not include curl. If the gateway uses TLS, its certificate is not verified, because it was not issued for
the loopback address.
"""

import http.client
import os
import ssl
import sys

TIMEOUT_SECONDS = 4.0


def main(port: str, path: str) -> int:
    """Print the response and return the exit status."""
    connection = http.client.HTTPConnection("127.0.0.1", int(port), timeout=TIMEOUT_SECONDS)
    if path.partition("?")[0] in ("/healthz", "/readyz") and os.environ.get("RELAY_TLS_CERT") and port != "9091":
        connection = http.client.HTTPSConnection(
            "127.0.0.1",
            int(port),
            timeout=TIMEOUT_SECONDS,
            context=ssl._create_unverified_context(),  # noqa: S323 - connects only to loopback
        )
    try:
        connection.request("GET", path)
        response = connection.getresponse()
        print(response.status, response.read(2000).decode(errors="replace"))  # noqa: T201 - Docker records the output
    except OSError as error:
        print(error)  # noqa: T201 - Docker records the output
        return 1
    return 0 if response.status == http.client.OK else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
