import sys

import pytest

from relay.portability.imports import LazyModule


def test_module_is_imported_on_first_use(monkeypatch):
    monkeypatch.delitem(sys.modules, "colorsys", raising=False)
    colorsys = LazyModule("colorsys")
    assert "colorsys" not in sys.modules
    assert colorsys.rgb_to_hsv(0, 0, 0) == (0, 0, 0)


def test_missing_module_is_reported_before_first_use():
    with pytest.raises(ModuleNotFoundError):
        LazyModule("missing_library")
