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
    ],
)
def test_other_values_stay(schema):
    assert PUBLIC.remove_from(schema, set()) == schema


def test_only_whole_dotted_names_count_as_mentions():
    assert PUBLIC.mentioned_in({"description": "Before:\na.beta. Not a.either_way, a.public or deleted."}) == ["a.beta"]
