"""Freeing TLS buffers is optional."""

import runpy
import sys

import pycurl

from relay.net import tls_buffers


def test_pycurl_may_rename_its_private_extension(monkeypatch):
    monkeypatch.delattr(pycurl, "_pycurl")
    monkeypatch.setitem(sys.modules, "pycurl._pycurl", None)

    assert runpy.run_path(tls_buffers.__file__)["release_when_empty"]() is False
