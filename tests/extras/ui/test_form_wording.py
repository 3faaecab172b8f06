"""Errors and warnings name a form's labels, and the counts of an action survive its redirect."""

import pytest
from pydantic import BaseModel, Field

from relay.extras.console.lists import form_errors
from relay.extras.ui.form_wording import error_in_form_words, in_form_words
from relay.extras.ui.outcomes import Outcome, read_flash, with_outcomes
from relay.services.parsing import invalid_field, parse_body
from relay.web.problems import ProblemError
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
    assert form_errors(invalid_field("type", "No."), (), is_document=True) == {"": "/type: No."}


def test_fields_become_labels_but_quoted_input_stays():
    message = "Use both timestamp_header and {timestamp} in signed_text, not 'signed_text'"
    expected = "Use both “Timestamp header” and {timestamp} in “Signed text”, not 'signed_text'"
    assert error_in_form_words(message) == expected


@pytest.mark.parametrize(
    ("advice", "expected"),
    [
        ("pass the token as `secret` (--secret-file)", "pass the token as “Secret”"),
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
