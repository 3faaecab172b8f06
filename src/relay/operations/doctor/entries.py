"""Arrange the findings for the text output, with one entry for one cause.

An entry is a list of findings about the same endpoints or sources (their `subjects`). A finding with a `note` is only a
measurement, such as the number of dead letters. It joins the entry for its subjects if there is one, and otherwise goes
on a separate line of notes.
"""

from dataclasses import replace
from typing import NamedTuple

from relay.operations.doctor.findings import Finding, Findings, Level, Subject

_WORST_FIRST = (Level.FAULT, Level.WARNING, Level.OK, Level.SKIPPED)


class Report(NamedTuple):
    """The entries, worst first, and the notes that belong to none. An entry starts with its worst finding."""

    entries: list[list[Finding]]
    notes: list[Finding]


def without_notes(findings: Findings) -> Findings:
    """Make each note an entry, for a report that has no list of problems to explain it."""
    return tuple(replace(finding, note=None) for finding in findings)


def arrange(findings: Findings) -> Report:
    report = Report([], [])
    by_subjects: dict[frozenset[Subject], list[Finding]] = {}
    for finding in sorted(findings, key=_worst_first_and_notes_last):
        if finding.subjects in by_subjects:
            by_subjects[finding.subjects].append(finding)
        elif finding.note is not None:
            report.notes.append(finding)
        else:
            report.entries.append([finding])
            if finding.subjects:
                by_subjects[finding.subjects] = report.entries[-1]
    return report


def _worst_first_and_notes_last(finding: Finding) -> tuple[bool, int]:
    return finding.note is not None, _WORST_FIRST.index(finding.level)
