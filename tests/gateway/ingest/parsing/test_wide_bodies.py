"""A body with very many members has the same type and attributes as a small one."""

import pytest

from relay.domain.events.type_from import TypeField
from relay.gateway.ingest.parsing.cloudevents import read_structured_event
from relay.web.errors import ErrorCode, ProblemError
from relay.web.source_types import read_source_type

EVENT = b'{"x":[],"specversion":"1.0","id":"1","source":"/a",%b"type":"a.b",%%b}' % b"".join(
    b'"k%d":0,' % each for each in range(8_000)
)


def test_the_type_is_read_along_its_path():
    assert read_source_type(TypeField(("x", "1")), [], EVENT % rb'"x":["\ud800","c.d"]') == "c.d"


def test_a_later_duplicate_replaces_an_invalid_extension():
    assert read_structured_event(EVENT % b'"x":null').type == "a.b"


@pytest.mark.parametrize("ending", [b'"y":1', b'"x":1,"Y":1', b'"x":1,"time":"noon"'])
def test_every_attribute_is_checked(ending):
    with pytest.raises(ProblemError) as raised:
        read_structured_event(EVENT % ending)

    assert raised.value.problem.code is ErrorCode.MALFORMED
