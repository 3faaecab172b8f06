from datetime import UTC, datetime, timedelta

import pytest

from relay.domain.events.envelope import JournalPosition
from relay.domain.events.restores import ClockBehind, plan_restore

BACKUP = datetime(2026, 11, 30, tzinfo=UTC)
HOUR = timedelta(hours=1)


def test_second_restore_of_a_backup_resumes_above_what_the_first_could_issue():
    first = plan_restore(BACKUP, BACKUP + HOUR, 7)
    second = plan_restore(BACKUP, BACKUP + 2 * HOUR, 7)
    assert (first.since, first.until) == (BACKUP, BACKUP + HOUR)
    assert second.resumed_at - first.resumed_at == 3600 * 1_000_000


def test_positions_keep_their_format_and_fit_a_double():
    number = plan_restore(BACKUP, datetime(2200, 1, 1, tzinfo=UTC), 7).resumed_at
    assert JournalPosition.parse(f"p06:{number}").number == number < 2**53


@pytest.mark.parametrize(("now", "head"), [(BACKUP - HOUR, 7), (BACKUP + HOUR, 2**53)])
def test_clock_behind_the_data_is_rejected(now, head):
    with pytest.raises(ClockBehind):
        plan_restore(BACKUP, now, head)
