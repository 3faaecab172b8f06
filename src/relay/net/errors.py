"""Map libcurl and system error codes to Relay's error classes.

An unknown code is classified as a protocol error, so the delivery's retry limit applies. Classifying it as a local
error would be unsafe, because local errors are retried without limit.
"""

import errno
import re

import pycurl

from relay.domain.delivery.request import ErrorClass
from relay.domain.egress.rejection import EgressRejectionReason

MAX_DETAIL_LENGTH = 300

CONNECT_TIMEOUT_HINT = "to allow more time, raise RELAY_CONNECT_TIMEOUT_SECS"

# The libcurl error codes for which pycurl has no constant.
E_TOO_LARGE = 100
E_SSL_CLIENTCERT = 98
E_QUIC_CONNECT_ERROR = 96
E_HTTP3 = 95
E_RECURSIVE_API_CALL = 93
E_HTTP2_STREAM = 92
E_UNRECOVERABLE_POLL = 99

CLASSES: dict[int, ErrorClass] = {
    # The peer refused or closed the connection.
    pycurl.E_COULDNT_CONNECT: ErrorClass.CONNECT_FAILED,
    pycurl.E_GOT_NOTHING: ErrorClass.RESET,
    pycurl.E_SEND_ERROR: ErrorClass.RESET,
    pycurl.E_RECV_ERROR: ErrorClass.RESET,
    pycurl.E_PARTIAL_FILE: ErrorClass.RESET,
    # The certificate is invalid, or the TLS handshake failed.
    pycurl.E_PEER_FAILED_VERIFICATION: ErrorClass.TLS_CERTIFICATE,
    pycurl.E_SSL_ISSUER_ERROR: ErrorClass.TLS_CERTIFICATE,
    pycurl.E_SSL_INVALIDCERTSTATUS: ErrorClass.TLS_CERTIFICATE,
    pycurl.E_SSL_PINNEDPUBKEYNOTMATCH: ErrorClass.TLS_CERTIFICATE,
    pycurl.E_SSL_CONNECT_ERROR: ErrorClass.TLS_FAILED,
    pycurl.E_SSL_CIPHER: ErrorClass.TLS_FAILED,
    pycurl.E_SSL_SHUTDOWN_FAILED: ErrorClass.TLS_FAILED,
    pycurl.E_USE_SSL_FAILED: ErrorClass.TLS_FAILED,
    E_SSL_CLIENTCERT: ErrorClass.TLS_FAILED,
    # The response is not valid HTTP.
    pycurl.E_UNSUPPORTED_PROTOCOL: ErrorClass.PROTOCOL,
    pycurl.E_FTP_WEIRD_SERVER_REPLY: ErrorClass.PROTOCOL,
    pycurl.E_HTTP2: ErrorClass.PROTOCOL,
    E_HTTP2_STREAM: ErrorClass.PROTOCOL,
    E_HTTP3: ErrorClass.PROTOCOL,
    E_QUIC_CONNECT_ERROR: ErrorClass.PROTOCOL,
    E_TOO_LARGE: ErrorClass.PROTOCOL,
    pycurl.E_BAD_CONTENT_ENCODING: ErrorClass.PROTOCOL,
    pycurl.E_FILESIZE_EXCEEDED: ErrorClass.PROTOCOL,
    pycurl.E_HTTP_RETURNED_ERROR: ErrorClass.PROTOCOL,
    pycurl.E_TOO_MANY_REDIRECTS: ErrorClass.PROTOCOL,
    # The URL passed the egress policy, but libcurl cannot use it. Retrying cannot help.
    pycurl.E_URL_MALFORMAT: ErrorClass.REFUSED_URL,
    # `Transfer` determines which timeout it was from the transfer's progress.
    pycurl.E_OPERATION_TIMEDOUT: ErrorClass.TOTAL_TIMEOUT,
    # A local problem or a bug. libcurl never resolves hostnames, so its lookup errors belong here too.
    pycurl.E_COULDNT_RESOLVE_HOST: ErrorClass.LOCAL,
    pycurl.E_COULDNT_RESOLVE_PROXY: ErrorClass.LOCAL,
    pycurl.E_FAILED_INIT: ErrorClass.LOCAL,
    pycurl.E_NOT_BUILT_IN: ErrorClass.LOCAL,
    pycurl.E_WRITE_ERROR: ErrorClass.LOCAL,
    pycurl.E_READ_ERROR: ErrorClass.LOCAL,
    pycurl.E_OUT_OF_MEMORY: ErrorClass.LOCAL,
    pycurl.E_ABORTED_BY_CALLBACK: ErrorClass.LOCAL,
    pycurl.E_BAD_FUNCTION_ARGUMENT: ErrorClass.LOCAL,
    pycurl.E_INTERFACE_FAILED: ErrorClass.LOCAL,
    pycurl.E_UNKNOWN_OPTION: ErrorClass.LOCAL,
    pycurl.E_SSL_ENGINE_NOTFOUND: ErrorClass.LOCAL,
    pycurl.E_SSL_ENGINE_SETFAILED: ErrorClass.LOCAL,
    pycurl.E_SSL_ENGINE_INITFAILED: ErrorClass.LOCAL,
    pycurl.E_SSL_CERTPROBLEM: ErrorClass.LOCAL,
    pycurl.E_SSL_CACERT_BADFILE: ErrorClass.LOCAL,
    pycurl.E_SSL_CRL_BADFILE: ErrorClass.LOCAL,
    pycurl.E_SEND_FAIL_REWIND: ErrorClass.LOCAL,
    pycurl.E_AGAIN: ErrorClass.LOCAL,
    pycurl.E_NO_CONNECTION_AVAILABLE: ErrorClass.LOCAL,
    E_RECURSIVE_API_CALL: ErrorClass.LOCAL,
    E_UNRECOVERABLE_POLL: ErrorClass.LOCAL,
}

# The class of a failure to connect, by errno.
CONNECT_CLASSES: dict[int, ErrorClass] = {
    # connect() was never called, because no file descriptor was available.
    0: ErrorClass.LOCAL,
    errno.ECONNREFUSED: ErrorClass.CONNECT_REFUSED,
    errno.ETIMEDOUT: ErrorClass.CONNECT_TIMEOUT,
    # This machine ran out of descriptors, memory, buffers or ports, or its firewall blocked the connection.
    errno.EMFILE: ErrorClass.LOCAL,
    errno.ENFILE: ErrorClass.LOCAL,
    errno.ENOMEM: ErrorClass.LOCAL,
    errno.ENOBUFS: ErrorClass.LOCAL,
    errno.EADDRNOTAVAIL: ErrorClass.LOCAL,
    errno.EACCES: ErrorClass.LOCAL,
    errno.EPERM: ErrorClass.LOCAL,
}

NO_ROUTE_ERRNOS = frozenset({errno.EAFNOSUPPORT, errno.EADDRNOTAVAIL, errno.ENETUNREACH})
"""The errors from connecting to an IPv6 address if the machine's IPv6 is missing, is disabled or has no route."""

STALE_CONNECTION_CODES = frozenset(
    {
        pycurl.E_SEND_ERROR,
        pycurl.E_RECV_ERROR,
        pycurl.E_GOT_NOTHING,
        pycurl.E_FTP_WEIRD_SERVER_REPLY,
        pycurl.E_ABORTED_BY_CALLBACK,  # `ConnectionSetup` stopped a repeat on another idle connection.
    }
)
"""libcurl error codes that indicate a reused connection was already closed or had unexpected data on it."""

TLS_OPTION_CODES = frozenset({pycurl.E_SSL_CERTPROBLEM, pycurl.E_SSL_CACERT_BADFILE, pycurl.E_BAD_FUNCTION_ARGUMENT})
"""libcurl error codes for a CA, client certificate or key that it cannot load."""

URL_REASONS = frozenset(
    {
        EgressRejectionReason.MALFORMED,
        EgressRejectionReason.TOO_LONG,
        EgressRejectionReason.SCHEME,
        EgressRejectionReason.USERINFO,
        EgressRejectionReason.FRAGMENT,
        EgressRejectionReason.HOST,
        EgressRejectionReason.PORT,
        EgressRejectionReason.CREDENTIAL,
    }
)
"""The reasons for which SSRF protection rejects a URL itself, as opposed to the IP address that it resolves to."""

_PINNED_HOSTNAME = re.compile(r" via \S+")


def error_class(code: int, system_error: int, text: str) -> ErrorClass:
    """Classify a nonzero libcurl code, given the transfer's errno (0 for none) and libcurl's message."""
    if code == pycurl.E_COULDNT_CONNECT:
        return CONNECT_CLASSES.get(system_error, ErrorClass.CONNECT_FAILED)
    if code == pycurl.E_RECV_ERROR and not system_error and "SSL" not in text and "TLS" not in text:
        # Neither TCP nor TLS failed. libcurl also uses this code for malformed chunks and oversized headers.
        return ErrorClass.PROTOCOL
    return CLASSES.get(code, ErrorClass.PROTOCOL)


def is_endpoint_tls_error(code: int, text: str) -> bool:
    """Return whether an endpoint's own TLS options are unusable, or the server rejected its client certificate."""
    # In TLS 1.3 the rejection is an alert that arrives after the handshake, so libcurl reports it as a failed read.
    return code in TLS_OPTION_CODES or (code == pycurl.E_RECV_ERROR and " alert " in text)


def is_invalid_http2_header(text: str) -> bool:
    """Return whether libcurl's message reports a response header that HTTP/2 forbids. It has no code for that."""
    return "Invalid HTTP header field" in text or "invalid frame: FRAME[HEADERS" in text


def rejection_class(reason: EgressRejectionReason) -> ErrorClass:
    return ErrorClass.REFUSED_URL if reason in URL_REASONS else ErrorClass.REFUSED_ADDRESS


def clean_message(text: str) -> str:
    """Remove the `via HOST` part from a libcurl error message, and truncate the message."""
    return _PINNED_HOSTNAME.sub("", text)[:MAX_DETAIL_LENGTH]
