"""Judge the commands that Relay printed by what arrived after a team ran them. This imports nothing from Relay."""

from collections import Counter

from tests.extras.notices.fortnight.history import KEPT_HOURS
from tests.extras.notices.fortnight.plan import EPILOGUE_HOURS, HOURS, OLD, SECRET_FAULTS, Fault


class RepairOracle:
    """The promises about one flow's repair. Each check yields its violations."""

    def __init__(self, flow, trace):
        self.flow, self.trace = flow, trace

    def promises(self):
        promises = {
            "no delivered event is sent again": self.no_duplicate,
            "a change of channels suggests no resend": self.move_suggests_nothing,
            "a repair prints one command, which names the endpoint": self.one_narrow_command,
            "a printed command works": self.commands_succeed,
        }
        if self.flow.fault:
            promises["every event that Relay still has arrives"] = self.everything_arrives
        if self.flow.is_ordered:
            promises["missed events arrive in order"] = self.order_is_kept
        return promises

    def no_duplicate(self):
        if repeated := [number for number, count in Counter(self.trace.arrivals).items() if count > 1]:
            yield f"The events {repeated} arrived again. {self._describe_runs()}"

    def move_suggests_nothing(self):
        for command in self.trace.move_commands:
            yield f"It suggested `{command}`."

    def one_narrow_command(self):
        commands = self.trace.repair_commands or []
        if len(commands) > 1:
            yield f"It printed {commands}."
        for command in commands:
            if self.flow.fault not in SECRET_FAULTS and "--endpoint" not in command:
                yield f"It printed `{command}`."

    def commands_succeed(self):
        for run in self.trace.runs:
            if run.exit_code:
                yield f"At hour {run.hour:.0f}, `{run.command}` exited with {run.exit_code}: {run.output}"

    def everything_arrives(self):
        late = []
        for event in self.trace.events:
            deadline = max(self.flow.cleans_up_at, event.sent_at) + EPILOGUE_HOURS
            if self._is_kept(event) and event.is_missing(deadline):
                late.append(event.sent_at)
        if late:
            yield f"The events of hours {late} stayed missing. {self._describe_runs()}"

    def order_is_kept(self):
        repair = min(self.flow.repair, HOURS)
        numbers = [number for number in self.trace.arrivals if self.trace.events[number].sent_at < repair]
        if numbers != sorted(numbers):
            yield f"They arrived as {numbers}. {self._describe_runs()}"

    def _is_kept(self, event):
        has_expired = event.rejected_at is not None and event.rejected_at + KEPT_HOURS < self.flow.cleans_up_at + 1
        return event.is_deliverable and not has_expired and not self._precedes_offer(event)

    def _precedes_offer(self, event):
        """The offer after a mistyped subscription goes back only to the last change of channels."""
        flow = self.flow
        has_moved = flow.channel == OLD and event.sent_at < flow.moves_at <= flow.repair
        return flow.fault is Fault.MISTYPED_SUBSCRIPTION and event.is_struck and has_moved

    def _describe_runs(self):
        return f"The team ran {[run.command for run in self.trace.runs]}."
