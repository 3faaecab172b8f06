"""The check for breaking changes, against Pydantic's schemas and an independent validator."""

import copy
import json
from datetime import datetime
from random import Random

import pytest
from jsonschema import Draft202012Validator, FormatChecker

from relay.domain.schemas.compatibility import breaking_warnings
from tests.domain.schemas.random_models import edit_at_random, edit_harmlessly, payloads, random_model, schema_of

CASES_PER_SEED = 40
FORMATS = FormatChecker(["date", "uuid"])


@FORMATS.checks("date-time", raises=ValueError)
def is_date_time(value):
    return not isinstance(value, str) or datetime.fromisoformat(value).tzinfo is not None


def accepts_all(schema, values):
    """Validate as a receiver that ignores unknown fields."""
    opened = json.loads(json.dumps(schema).replace('"additionalProperties": false', '"additionalProperties": true'))
    return all(map(Draft202012Validator(opened, format_checker=FORMATS).is_valid, values))


def warnings(old, new):
    return breaking_warnings("a", json.dumps(old).encode(), json.dumps(new).encode())


@pytest.mark.parametrize("seed", range(4))
def test_edit_is_named_if_a_new_payload_fails_the_old_schema(seed):
    random, breaking = Random(seed), 0
    for _ in range(CASES_PER_SEED):
        model = random_model(random, depth=2)
        edited = copy.deepcopy(model)
        field = edit_at_random(random, edited)
        old, new = schema_of(model), schema_of(edited)
        assert accepts_all(new, payloads(edited))
        if not accepts_all(old, payloads(edited)):
            breaking += 1
            assert any(f"can break receivers: `{field}" in each for each in warnings(old, new)), (old, new)
    assert breaking > CASES_PER_SEED / 2


@pytest.mark.parametrize("seed", range(4))
def test_harmless_edits_are_silent(seed):
    random = Random(seed)
    for _ in range(CASES_PER_SEED):
        model = random_model(random, depth=2)
        edited = copy.deepcopy(model)
        edit_harmlessly(random, edited)
        old, new = schema_of(model), schema_of(edited)
        assert accepts_all(old, payloads(edited))
        assert warnings(old, new) == [], (old, new)
