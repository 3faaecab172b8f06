"""Errors and warnings name a form's labels, and the counts of an action survive its redirect."""

import ast
import re
from pathlib import Path

import pytest
from pydantic import BaseModel, Field

import relay
from relay.extras.console.lists import filter_errors, form_errors
from relay.extras.ui.form_wording import LABELS, error_in_form_words, in_form_words
from relay.extras.ui.outcomes import Outcome, read_flash, with_outcomes
from relay.services.endpoints.models import EndpointChange
from relay.services.parsing import invalid_field, parse_body, parse_filter
from relay.services.receipts.service import ReceiptQuery
from relay.web.errors import FieldError, ProblemError
from relay.wording.stakes import Count


class Sample(BaseModel):
    name: str
    rate: float
    burst: int
    scopes: list[str] = Field(min_length=1)
    wait_seconds: float = Field(le=3600)


def test_validators_messages_are_reworded():
    with pytest.raises(ProblemError) as rejection:
        parse_body(Sample, {"rate": "x", "burst": 1.5, "scopes": [], "wait_seconds": 4000})
    assert form_errors(rejection.value, Sample.model_fields) == {
        "name": "Fill in this field.",
        "rate": "Enter a number.",
        "burst": "Enter a whole number.",
        "scopes": "Choose at least one.",
        "wait_seconds": "Enter at most 1 hour.",
    }


def test_pointer_is_shown_only_for_a_document():
    assert form_errors(invalid_field("url", "No."), ()) == {"": "No."}
    assert form_errors(invalid_field("type", "No."), (), is_document=True) == {"": "At /type: No."}


def test_fields_become_labels_but_quoted_input_stays():
    message = "Use both `timestamp_header` and {timestamp} in `signed_text`, not 'signed_text'"
    expected = "Use both “Timestamp header” and {timestamp} in “Signed text”, not 'signed_text'"
    assert error_in_form_words(FieldError("", message)) == expected


def test_code_chooses_the_message_whatever_the_detail_says():
    assert error_in_form_words(FieldError("/a", "Reworded.", "string_too_long", {"max_length": 5})).endswith(
        "5 characters."
    )
    assert error_in_form_words(FieldError("/a", "Field required")) == "Field required"


@pytest.mark.parametrize("body", [{"retry": {}}, {"tls": {}}])
def test_only_the_api_is_told_to_use_null(body):
    with pytest.raises(ProblemError) as rejection:
        parse_body(EndpointChange, body)
    (listed,) = rejection.value.problem.document()["errors"]
    assert listed.keys() == {"pointer", "detail"}
    assert "null" in listed["detail"]
    (message,) = form_errors(rejection.value, body).values()
    assert "null" not in message


def test_each_filter_error_goes_to_its_field():
    with pytest.raises(ProblemError) as rejection:
        parse_filter(ReceiptQuery, {"since": "soon", "limit": "x"})
    assert "errors" not in rejection.value.problem.document()
    errors = filter_errors(rejection.value, ("since", "limit"))
    assert errors == {"since": "Choose a date and time.", "limit": "Enter a whole number."}


def test_error_in_a_payload_filter_names_its_keys():
    assert error_in_form_words(FieldError("/filter/data/a~1b", "No.")) == "At “data.a/b”: No."


def sentences(path):
    """Yield a module's messages. Docstrings, assertions and the descriptions of fields are not messages."""
    tree, skipped = ast.parse(path.read_text()), set()
    for node in ast.walk(tree):
        is_docstring = isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)
        is_description = isinstance(node, ast.Call) and ast.unparse(node.func).endswith(("Field", "Option", "Setting"))
        if is_docstring or isinstance(node, ast.Assert) or (is_description and "Invalid" not in ast.unparse(node.func)):
            skipped.update(ast.walk(node))
        elif node not in skipped and isinstance(node, ast.Constant) and " " in str(node.value):
            yield str(node.value)


def test_messages_put_fields_in_backticks():
    """Without them, a form would show the API's name instead of its own label."""
    names = "|".join(re.escape(name) for name in LABELS if "_" in name)
    bare = re.compile(rf"(?<![\w`.])(?:{names})(?![\w`])")
    source = Path(relay.__file__).parent
    paths = [path for package in ("services", "domain", "transports") for path in (source / package).rglob("*.py")]
    assert [(path.name, text) for path in paths for text in sentences(path) if bare.search(text)] == []


@pytest.mark.parametrize(
    ("advice", "expected"),
    [
        ("pass the token as `secret` (--secret-file)", "pass the token as “Secret”"),
        ("Raise `retry.window_seconds`.", "Raise “Retry window”."),
        ("Set the source's `ordering_key_from`.", "Set the source's “Ordering key from”."),
    ],
)
def test_advice_names_the_controls(advice, expected):
    assert in_form_words(advice) == expected


def test_flash_message_has_counts_but_no_text_from_the_url():
    messages = {"saved": "Saved."}
    code = with_outcomes("saved", [Outcome("canceled", Count(500, is_exact=False)), Outcome("final", Count(1))])
    assert read_flash(messages, code) == "Saved. Canceled 500 or more events for this endpoint."
    assert read_flash(messages, "saved.call_us-5.canceled-now") == "Saved."
    assert read_flash(messages, "other.canceled-5") is None


@pytest.mark.parametrize(
    ("detail", "shown"),
    [
        ("a type is short", "A type is short."),
        ("whsk_ is", "whsk_ is."),
        ("use https://a.example/b", "Use https://a.example/b"),
    ],
)
def test_fragment_becomes_a_sentence(detail, shown):
    assert error_in_form_words(FieldError("/secret", detail)) == shown
