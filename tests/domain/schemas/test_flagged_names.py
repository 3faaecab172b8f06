"""A type's description names only the types that all of its readers can see."""

import pytest

from relay.domain.schemas.flagged_names import FlaggedNames

FLAGS = {"a.public": [], "a.beta": ["beta"], "a.either": ["beta", "staff"], "deleted": ["staff"]}
PUBLIC = FlaggedNames(FLAGS, [])


@pytest.mark.parametrize(
    ("own", "kept"),
    [
        ([], ["a.public"]),
        (["beta"], ["a.public", "a.beta", "a.either"]),
        (["beta", "staff"], ["a.public", "a.either"]),
    ],
)
def test_list_keeps_the_types_that_every_reader_sees(own, kept):
    removed = set()
    assert FlaggedNames(FLAGS, own).remove_from({"enum": list(FLAGS)}, removed) == {"enum": kept}
    assert removed == FLAGS.keys() - kept


def test_parallel_lists_keep_their_positions():
    schema = {"enum": [[], "a.beta", "a.public"], "x-enum-varnames": ["Empty", "Beta", "Public"]}
    expected = {"enum": [[], "a.public"], "x-enum-varnames": ["Empty", "Public"]}
    assert PUBLIC.remove_from({"$defs": {"enum": {"anyOf": [schema]}}}, set()) == {
        "$defs": {"enum": {"anyOf": [expected]}}
    }


def test_descriptions_of_hidden_values_are_removed():
    schema = {"enum": ["a.beta", "a.public"], "x-enumDescriptions": {"a.beta": "Secret", "a.public": "Known"}}
    assert PUBLIC.remove_from(schema, set()) == {"enum": ["a.public"], "x-enumDescriptions": {"a.public": "Known"}}


def test_discriminator_loses_a_hidden_type_that_shares_a_visible_schema():
    kept = {"a.public": "#/$defs/Shared", "a.either": "#/$defs/Own"}
    schema = {"discriminator": {"propertyName": "type", "mapping": kept | {"a.beta": "#/$defs/Shared"}}}
    assert PUBLIC.remove_from(schema, set()) == {"discriminator": {"propertyName": "type", "mapping": kept}}


@pytest.mark.parametrize(
    "schema",
    [
        {"enum": ["active", "deleted"]},
        {"enum": ["a.beta"]},
        {"type": "string", "enum": ["a.public"]},
        {"const": {"enum": ["a.public", "a.beta"]}},
        {"not": True},
        {"anyOf": [{"const": "active"}, {"const": "deleted"}, True]},
        {"anyOf": [{"const": "a.beta"}, {"type": "null"}]},
        {"anyOf": [{"properties": {"type": {"const": "a.public"}, "cause": {"const": "a.beta"}}}, {}]},
    ],
)
def test_other_values_stay(schema):
    assert PUBLIC.remove_from(schema, set()) == schema


def test_only_whole_compound_names_count_as_mentions():
    assert PUBLIC.mentioned_in({"description": "Before:\na.beta. Not a.either_way, a.public or deleted."}) == ["a.beta"]


@pytest.mark.parametrize("name", ["risk_scored", "risk-scored", "RiskScored"])
def test_compound_name_without_a_dot_is_a_mention(name):
    assert FlaggedNames({name: ["staff"]}, []).mentioned_in({"const": name}) == [name]


def payload(name, **fields):
    return {"properties": {"type": {"const": name}, **fields}}


def reference(name):
    return {"$ref": f"#/$defs/{name}"}


@pytest.mark.parametrize("keyword", ["oneOf", "anyOf"])
@pytest.mark.parametrize("hidden", ["a.beta", "deleted"])
def test_union_loses_a_hidden_payload_and_the_definitions_that_only_it_used(keyword, hidden):
    kept = {"Paid": payload("a.public", total=reference("Money")), "Money": {"type": "integer"}}
    secret = {"Risk": payload(hidden, score=reference("Score"), loss=reference("Money")), "Score": {}}
    schema = {keyword: [reference("Risk"), reference("Paid")], "$defs": kept | secret}
    removed = set()
    assert PUBLIC.remove_from(schema, removed) == {keyword: [reference("Paid")], "$defs": kept}
    assert removed == {hidden}


def test_union_loses_a_payload_that_only_its_discriminator_names():
    mapping = {"a.public": "#/$defs/Paid", "a.beta": "#/$defs/Risk"}
    schema = {
        "oneOf": [reference("Paid"), reference("Risk")],
        "discriminator": {"propertyName": "kind", "mapping": mapping},
        "$defs": {"Paid": {}, "Risk": {}},
    }
    assert PUBLIC.remove_from(schema, set()) == {
        "oneOf": [reference("Paid")],
        "discriminator": {"propertyName": "kind", "mapping": {"a.public": "#/$defs/Paid"}},
        "$defs": {"Paid": {}},
    }


def test_union_loses_a_hidden_payload_beside_an_untagged_one():
    schema = {"oneOf": [{"type": "object"}, payload("a.beta")]}
    assert PUBLIC.remove_from(schema, set()) == {"oneOf": [{"type": "object"}]}


def test_union_loses_a_hidden_payload_that_names_a_visible_type():
    risk = {"properties": {"cause": {"const": "a.public"}, "type": {"const": "a.beta"}}}
    assert PUBLIC.remove_from({"oneOf": [payload("a.public"), risk]}, set()) == {"oneOf": [payload("a.public")]}


def test_union_of_constants_loses_hidden_names():
    schema = {"anyOf": [{"const": name} for name in FLAGS]}
    assert PUBLIC.remove_from(schema, set()) == {"anyOf": [{"const": "a.public"}]}


def test_ms_enum_loses_hidden_names():
    schema = {"enum": ["a.beta", "a.public"], "x-ms-enum": {"values": [{"value": "a.beta"}, {"value": "a.public"}]}}
    expected = {"enum": ["a.public"], "x-ms-enum": {"values": [{"value": "a.public"}]}}
    assert PUBLIC.remove_from(schema, set()) == expected


def test_union_that_is_too_complex_to_read_is_reported():
    chain = {f"D{number}": reference(f"D{number + 1}") for number in range(100)}
    schema = {"anyOf": [reference("D0"), payload("a.beta")], "$defs": chain}
    assert PUBLIC.mentioned_in(PUBLIC.remove_from(schema, set())) == ["a.beta"]
