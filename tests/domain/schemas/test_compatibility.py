"""The changes to a schema that can break receivers."""

import json
import re

import pytest

from relay.domain.schemas.compatibility import breaking_warnings

STRING, NUMBER, INTEGER = ({"type": kind} for kind in ("string", "number", "integer"))


def warnings(old, new):
    return breaking_warnings("a", json.dumps(old).encode(), json.dumps(new).encode())


def named(old, new):
    return re.findall("`(.*?)`", "".join(warnings(old, new)))


def having(**properties):
    return {"properties": properties}


@pytest.mark.parametrize(
    ("narrow", "wide"),
    [
        (INTEGER, NUMBER),
        (STRING, {}),
        (STRING, {"anyOf": [STRING, {"type": "null"}]}),
        ({"const": True}, {"type": "boolean"}),
        ({"const": 1}, {"enum": [1.0, True]}),
        ({"enum": ["a"]}, {"anyOf": [{"enum": ["a"]}, STRING]}),
        ({"const": "a", "format": "date"}, {"const": "a"}),
        ({"allOf": [{"enum": ["a", "b"]}, {"enum": ["a", "c"]}]}, {"enum": ["a", "b"]}),
        (STRING, STRING | {"nullable": True}),
        ({"propertyNames": {"enum": ["a"]}}, {"propertyNames": {"enum": ["a", "b"]}}),
        ({"propertyNames": {"enum": ["a"]}}, {}),
        ({"propertyNames": {"format": "uuid"}}, {}),
        (STRING | {"format": "uuid"}, STRING),
        ({"enum": ["a"]}, {}),
        ({"enum": list(range(30))}, {"enum": list(range(31))}),
    ],
)
def test_widening_a_field_is_named_and_narrowing_it_is_not(narrow, wide):
    assert named(having(x=narrow), having(x=wide)) == ["x"]
    assert warnings(having(x=wide), having(x=narrow)) == []


def test_removed_object_is_named_once_and_an_optional_field_is_named():
    old = having(lines={"items": having(tax=having(rate={}), sku={})}, id={}) | {"required": ["id"]}
    assert named(old, having(lines={"items": having(sku={}, new={})}, id={})) == ["lines[].tax", "id"]


def test_object_that_becomes_recursive_keeps_its_fields():
    assert warnings(having(id={}, parent=having(id={})), having(id={}, parent={"$ref": "#"})) == []


def test_many_changes_are_counted():
    assert len(warnings(having(**{f"f{n}": {} for n in range(50)}), {})) == 11


def test_values_of_a_map_are_compared():
    def prices(values):
        return having(prices={"type": "object", "additionalProperties": values})

    assert named(prices(INTEGER), prices(STRING)) == ["prices.*"]
    assert named(prices(having(net={}, tax={})), prices(having(net={}))) == ["prices.*.tax"]


def array(items):
    return {"type": "array", "items": items}


def pair(*items):
    return {"type": "array", "prefixItems": list(items), "maxItems": len(items)}


def model(*names, **properties):
    properties |= dict.fromkeys(names, STRING)
    return {"type": "object", "properties": properties, "required": list(properties)}


CARD, BANK = model("last4", kind={"const": "card"}), model("last4", kind={"const": "bank"})


@pytest.mark.parametrize(
    ("old", "new", "path"),
    [
        (array(STRING), {"type": "array"}, "x[]"),
        (array(array(NUMBER)), array(array(STRING)), "x[][]"),
        (array(STRING | {"format": "date-time"}), array(STRING | {"format": "date"}), "x[]"),
        (pair(STRING, STRING), pair(STRING, NUMBER), "x[1]"),
        (pair(STRING, STRING), pair(STRING), "x[1]"),
        (pair(STRING), pair(STRING, STRING), "x[1]"),
        ({"additionalProperties": INTEGER}, {}, "x.*"),
        ({"additionalProperties": INTEGER}, having(a=STRING), "x.a"),
        ({"additionalProperties": INTEGER}, {"additionalProperties": INTEGER, "patternProperties": {"a": {}}}, "x.*"),
        ({"patternProperties": {"^a": INTEGER}}, {"patternProperties": {"^b": STRING}}, "x.*"),
        ({"oneOf": [CARD, BANK]}, {"oneOf": [model(kind={"const": "card"}), BANK]}, "x.last4"),
        ({"oneOf": [CARD, BANK]}, {"oneOf": [CARD | {"required": ["kind"]}, BANK]}, "x.last4"),
        ({"oneOf": [CARD, BANK]}, {"oneOf": [CARD, BANK, model(kind={"const": "cash"})]}, "x.kind"),
        ({"oneOf": [CARD, BANK]}, {"oneOf": [model("last4", "kind"), BANK]}, "x.kind"),
        (model("a"), {"anyOf": [model("a"), model("b")]}, "x"),
        (model("a", "b"), {"anyOf": [model("a"), model("a", "c")]}, "x.b"),
        (
            {"anyOf": [model("a", "b") | {"title": "Long"}, model("a")]},
            {"anyOf": [model("a") | {"title": "Long"}, model("a")]},
            "x.b",
        ),
    ],
)
def test_change_inside_a_container_or_a_union_is_named(old, new, path):
    assert named(having(x=old), having(x=new)) == [path]


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ({"oneOf": [CARD, BANK]}, {"anyOf": [BANK, CARD]}),
        ({"oneOf": [CARD, BANK]}, model("last4", kind={"enum": ["card", "bank"]})),
        ({"oneOf": [CARD, BANK]}, CARD),
        (model("a", "b"), {"allOf": [model("a"), model("b")]}),
        (pair(STRING), pair(STRING | {"maxLength": 3})),
        (array(STRING), pair(STRING, STRING)),
        (having(a={}), {"type": "null"}),
        ({"type": "boolean"}, {"enum": [False, True]}),
        ({"not": {"const": "a"}, "maxLength": 1}, {"not": {"const": "a", "title": "A"}, "maxLength": 2}),
        (False, STRING),
        ({"not": {"const": "a"}}, {"not": {"const": "a"}, "type": ["string", "number"]}),
        ({"propertyNames": {"maxLength": 1}}, {"propertyNames": {"maxLength": 2}}),
        ({"type": "string", "enum": [1]}, STRING),
    ],
)
def test_rewritten_or_narrowed_field_is_silent(old, new):
    assert warnings(having(x=old), having(x=new)) == []


MANY = {"allOf": [{"anyOf": [{"required": [f"a{n}"]}, {"required": [f"b{n}"]}]} for n in range(40)]}
CONDITION = {"if": {"required": ["a"]}, "then": {"required": ["b"]}}


def chain(last):
    levels = {str(n): having(n={"$ref": f"#/properties/x/$defs/{n + 1}"}) for n in range(80)}
    return {"$ref": "#/properties/x/$defs/0", "$defs": levels | {"80": last}}


@pytest.mark.parametrize(
    ("old", "new"),
    [
        (CONDITION, CONDITION | {"then": {}}),
        ({"not": {"const": "a"}}, {}),
        ({"$ref": "a.json"}, {"$ref": "b.json"}),
        (STRING, {"$ref": "b.json"}),
        (having(a={}), {"$ref": "b.json"}),
        (MANY, {"allOf": MANY["allOf"][:-1]}),
        (chain(STRING), chain(NUMBER)),
    ],
)
def test_part_that_cannot_be_decided_warns_only_if_it_changed(old, new):
    (warning,) = warnings(having(x=old), having(x=new))
    assert re.search("may break.*`x", warning)
    assert named(having(x=old, y=STRING), having(x=old | {"description": "New"}, y=NUMBER)) == ["y"]


def test_limit_of_work_keeps_the_changes_that_were_found():
    def schema(total, members):
        return having(total=total, x={"anyOf": members}) | {"type": ["object", "null"]}

    members = [{"required": [f"a{n}"]} for n in range(900)]
    total, rest = warnings(schema(STRING, members), schema(NUMBER, members[::-1]))
    assert "`total`" in total
    assert re.search("may break.*`x`", rest)


def test_fit_that_assumed_a_broken_definition_is_not_reused():
    def schema(total):
        order, line = {"$ref": "#/$defs/order"}, {"$ref": "#/$defs/line"}
        return having(order=order, line=line) | {
            "$defs": {"order": having(line=line, total=total, id=having(a=total)), "line": having(order=order)}
        }

    assert {"order.total", "line.order.total"} <= set(named(schema(STRING), schema(NUMBER)))


def test_union_of_hundreds_of_models_is_compared():
    members = [model("id", kind={"const": f"kind{n}"}) for n in range(250)]
    assert named({"oneOf": members}, {"oneOf": [*members[1:], model(kind={"const": "kind0"})]}) == ["id"]


def test_change_to_the_whole_payload_is_reported():
    assert len(warnings(STRING, NUMBER)) == 1
