"""Which stakes need a script's or a person's consent."""

import pytest

from relay.domain.stakes import needs_consent


@pytest.mark.parametrize(("consent", "expected"), [(None, []), ("erases", ["erased"]), ("warns", ["erased", "failed"])])
def test_script_consents_to_erasures_and_a_person_to_every_warning(consent, expected):
    stakes = {"erased": True, "failed": True, "in_flight": False}
    assert [code for code, warns in stakes.items() if needs_consent(consent, code, is_warning=warns)] == expected
