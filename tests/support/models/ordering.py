"""A simple model of one endpoint's ordered deliveries."""

from dataclasses import dataclass, field

ACTIVE = ("ready", "in_flight")
PENDING = ("waiting", "ready")


@dataclass
class Delivery:
    """An event's delivery. `is_sending` stays true after an erasure, until the attempt is recorded."""

    key: str | None
    state: str = "waiting"
    is_erased: bool = False
    is_sending: bool = False


@dataclass
class OrderingModel:
    """The deliveries in journal order. A dead letter is `blocking` or `dead`."""

    ordering: str
    on_dead_letter: str
    deliveries: list[Delivery] = field(default_factory=list)
    is_removed: bool = False
    _held: list[tuple[Delivery, str | None]] = field(default_factory=list)

    def line_of(self, delivery):
        return {"none": None, "key": delivery.key, "endpoint": "*"}[self.ordering]

    def in_state(self, *states):
        return [each for each in self.deliveries if each.state in states]

    def dead_letter(self, delivery):
        blocks = self.on_dead_letter == "block" and self.line_of(delivery) is not None
        delivery.state = "blocking" if blocks else "dead"

    def erase(self, delivery):
        delivery.is_erased = True
        if delivery.state == "in_flight":
            self._held.append((delivery, self.line_of(delivery)))
        if delivery.state not in ("delivered", "void"):
            delivery.state = "discarded"

    def resend(self, delivery):
        if delivery.state not in ("ready", "in_flight", "void") and not delivery.is_erased:
            delivery.state = "waiting"

    def configure(self, ordering, on_dead_letter):
        if (ordering, on_dead_letter) == (self.ordering, self.on_dead_letter):
            return
        self.ordering, self.on_dead_letter = ordering, on_dead_letter
        for delivery in self.in_state("blocking"):
            self.dead_letter(delivery)
        for delivery in self.in_state("ready"):
            delivery.state = "waiting"

    def release(self):
        """Give each idle key's turn to its earliest delivery, unless that is a dead letter."""
        taken = {self.line_of(each) for each in self.in_state(*ACTIVE)}
        taken |= {line for delivery, line in self._held if delivery.is_sending}
        for delivery in self.in_state("waiting", "blocking"):
            line = self.line_of(delivery)
            if delivery.state == "waiting" and (line is None or line not in taken):
                delivery.state = "ready"
            taken.add(line)
        if self.is_removed:
            for delivery in self.in_state(*PENDING):
                delivery.state = "dead"
