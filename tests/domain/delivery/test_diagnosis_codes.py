from relay.domain.delivery.diagnosis_codes import DiagnosisCode
from relay.domain.delivery.lifecycle import DeadReason


def test_every_reason_for_a_dead_letter_has_a_code():
    assert {reason.value for reason in DeadReason} <= {code.value for code in DiagnosisCode}
