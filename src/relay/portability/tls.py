"""Create TLS client contexts that also accept private certificate authorities."""

import ssl


def client_context(
    *, cafile: str | None = None, capath: str | None = None, cadata: str | None = None
) -> ssl.SSLContext:
    """Return `ssl.create_default_context`, without its strict profile.

    That profile rejects many private certificate authorities, for example for a missing key identifier.
    """
    context = ssl.create_default_context(cafile=cafile, capath=capath, cadata=cadata)
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return context
