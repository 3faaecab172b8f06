"""Make libcurl's TLS connections free their buffers while the buffers are empty.

OpenSSL otherwise keeps 80 KiB of buffers for the life of a connection, which is more than all its other state. libcurl
has no option for OpenSSL's `SSL_MODE_RELEASE_BUFFERS`, and pycurl does not expose libcurl's TLS contexts. So this
module registers an `ex_data` constructor, which OpenSSL calls for each new context. It sets that mode and nothing else.
"""

import ctypes
from functools import cache

import pycurl

_CRYPTO_EX_INDEX_SSL_CTX = 1
_OPENSSL_VERSION_STRING = 6
_SSL_CTRL_MODE = 33
_SSL_MODE_RELEASE_BUFFERS = 0x10

_POINTER = ctypes.c_void_p
_Constructor = ctypes.CFUNCTYPE(None, _POINTER, _POINTER, _POINTER, ctypes.c_int, ctypes.c_long, _POINTER)


@cache
def release_when_empty() -> bool:
    """Set the mode for this process's future connections. Return False if libcurl has no OpenSSL that allows it."""
    if " OpenSSL/" not in pycurl.version:
        return False
    try:
        from pycurl import _pycurl  # noqa: PLC0415 - a later pycurl may rename this private module

        # A lookup in pycurl's extension finds the OpenSSL that libcurl uses, which may differ from Python's.
        library = ctypes.PyDLL(_pycurl.__file__)
        register, control, version = library.CRYPTO_get_ex_new_index, library.SSL_CTX_ctrl, library.OpenSSL_version
    except ImportError, OSError, AttributeError:  # The extension has moved, or OpenSSL is linked statically.
        return False
    version.argtypes, version.restype = (ctypes.c_int,), ctypes.c_char_p
    if f"OpenSSL/{version(_OPENSSL_VERSION_STRING).decode()}" not in pycurl.version.split():
        return False  # Another of libcurl's dependencies brought its own OpenSSL.
    register.argtypes = (ctypes.c_int, ctypes.c_long, _POINTER, _Constructor, _POINTER, _POINTER)
    control.argtypes, control.restype = (_POINTER, ctypes.c_int, ctypes.c_long, _POINTER), ctypes.c_long

    def on_new_context(context: int, *_: object) -> None:
        control(context, _SSL_CTRL_MODE, _SSL_MODE_RELEASE_BUFFERS, None)

    try:
        constructor = _Constructor(on_new_context)
    except MemoryError:  # A callback needs executable memory, which SELinux or a seccomp filter can deny.
        return False
    # OpenSSL keeps the constructor until the process exits, so Python must never free it.
    ctypes.pythonapi.Py_IncRef(ctypes.py_object(constructor))
    index: int = register(_CRYPTO_EX_INDEX_SSL_CTX, 0, None, constructor, None, None)
    return index >= 0
