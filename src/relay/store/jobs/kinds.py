"""Declare the kinds of background job.

Each kind has a table, with a key, a `tenant`, and columns for its next step's time, its failures and its error. The
statements that all kinds share are written once, between the lines `-- for each job` and `-- end`. Loading repeats such
a block for each kind, and fills in fields such as `{job.table}`. The table's alias is `j`.

A job runs in short steps. Tenants take turns: each step goes to the next tenant's job that has waited longest.
"""

import re
from dataclasses import dataclass

from relay.domain.telemetry.events import Loop


@dataclass(frozen=True, slots=True)
class JobTable:
    """The pieces of SQL for a kind's history: the stored jobs that users start, read and cancel.

    The table needs the columns `id` and `status`, and any that the fields below use.
    """

    index: str
    """The index on `owner` and `age`."""
    owner: str = "tenant"
    """The column that identifies a job's owner. Each owner's jobs are limited and pruned separately."""
    age: str = "created_at"
    """The column that orders an owner's jobs from oldest to newest."""
    limited: str = "true"
    """A further condition for counting a running job toward its owner's limit."""
    prunable: str = "true"
    """A further condition for deleting a finished job."""
    on_cancel: str = "status = 'canceled', finished_at = now()"
    """The assignments that cancel a job."""


@dataclass(frozen=True, slots=True)
class JobKind:
    """A kind of job. The fields after `loop` are pieces of SQL."""

    name: str
    """The name that `relay doctor` shows."""
    loop: Loop
    """The background loop that takes its steps: `ERASER` if it erases data, and otherwise `REPLAYER`."""
    table: str
    index: str
    """The index of unfinished jobs, for the `-- index:` line of a statement. Alternatives are joined by `or`."""
    order: str = "j.next_step_at"
    """The columns of `index`."""
    unfinished: str = "j.status = 'running'"
    turn: str = "j.tenant || ''"
    """The job's tenant, by which jobs take turns.

    The `|| ''` stops the planner from choosing an index on `tenant` that includes finished jobs.
    """
    key: str = "id"
    due: str = "next_step_at"
    """The column that holds the time of the next step."""
    failures: str = "failures"
    error: str = "last_error"
    lock: str = "for no key update skip locked"
    """The clause that locks a job for its step. Without one, a step must be repeatable, and clear its failures."""
    columns: str = "j.*"
    """The columns that a step receives. They include the key, `tenant` and `failures`."""
    history: JobTable | None = None
    """Set only if users start, read and cancel these jobs through the shared statements."""

    def statement(self, name: str) -> str:
        """Return the name of this kind's copy of a shared statement."""
        return f"{name}_in_{self.table}"


REPLAYS = JobKind(
    "replay",
    Loop.REPLAYER,
    "replays",
    index="replays_unfinished",
    # A replay that has ended still takes steps until its list of events is deleted, which clears `listed`.
    unfinished="j.status = 'running' or j.listed is not null",
    history=JobTable("replays_of_endpoint", owner="endpoint_id", age="id"),
)
RECOVERIES = JobKind(
    "recovery",
    Loop.REPLAYER,
    "recoveries",
    index="recoveries_running",
    # `offset 0` makes the planner look up each recovery's tasks by key, instead of joining the tables.
    history=JobTable(
        "recoveries_of_tenant",
        limited="j.kind in ('period', 'missing')",
        prunable="not exists (select from recovery_tasks t where t.recovery_id = j.id offset 0)",
    ),
)
RECOVERY_TASKS = JobKind(
    "recovery",
    Loop.REPLAYER,
    "recovery_tasks",
    index="recovery_tasks_of_tenant",
    order="j.tenant, j.next_step_at",
    unfinished="true",
    turn="j.tenant",
)
CANCELLATIONS = JobKind(
    "cancellation of excluded events",
    Loop.REPLAYER,
    "endpoints",
    index="endpoints_canceling_due",
    order="j.canceling_due_at",
    unfinished="j.canceling_after is not null and j.removed_at is null",
    due="canceling_due_at",
    failures="canceling_failures",
    error="canceling_error",
    lock="",  # An endpoint is locked after its deliveries.
    columns="j.id, j.tenant, j.canceling_failures as failures",
)
BULK_JOBS = JobKind(
    "bulk action",
    Loop.REPLAYER,
    "dead_letter_jobs",
    index="dead_letter_jobs_running",
    history=JobTable("dead_letter_jobs_of_tenant", on_cancel="status = 'canceled'"),
)
ORDER_CHANGES = JobKind(
    "ordering change",
    Loop.REPLAYER,
    "order_changes",
    index="order_changes_of_tenant",
    order="j.tenant, j.next_step_at",
    unfinished="true",
    turn="j.tenant",
)
SKIP_CONVERSIONS = JobKind(
    "conversion of skipped events",
    Loop.REPLAYER,
    "skip_conversions",
    index="skip_conversions_of_tenant",
    order="j.tenant, j.next_step_at",
    unfinished="true",
    turn="j.tenant",
)
ERASURES = JobKind(
    "erasure",
    Loop.ERASER,
    "erasures",
    index="erasures_running",
    order="j.stepped_at",
    unfinished="j.finished_at is null",
    columns="j.id, j.tenant, j.failures",
)
DELETIONS = JobKind(
    "deletion",
    Loop.ERASER,
    "customer_deletions",
    index="customer_deletions_due or customer_deletions_pkey",
    order="j.due_at",
    unfinished="true",
    turn="j.tenant",
    key="tenant",
    due="due_at",
)

KINDS = (
    REPLAYS,
    RECOVERIES,
    RECOVERY_TASKS,
    SKIP_CONVERSIONS,
    CANCELLATIONS,
    BULK_JOBS,
    ORDER_CHANGES,
    ERASURES,
    DELETIONS,
)

_GROUPS = {
    "job": KINDS,
    "job with a history": [kind for kind in KINDS if kind.history],
    "job of the replayer": [kind for kind in KINDS if kind.loop is Loop.REPLAYER],
    "job of the eraser": [kind for kind in KINDS if kind.loop is Loop.ERASER],
}
# Captures a block's key in `_GROUPS`, and its SQL.
_BLOCK = re.compile(r"^ *-- for each (job.*?)\n(.*?)^ *-- end\n", re.MULTILINE | re.DOTALL)


def repeat_for_jobs(sql: str) -> str:
    """Replace each `-- for each job` block with a copy for each kind that it selects."""
    return _BLOCK.sub(_repeat_block, sql)


def _repeat_block(block: re.Match[str]) -> str:
    group, template = block.groups()
    return "".join(template.format(job=kind) for kind in _GROUPS[group])
