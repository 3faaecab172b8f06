"""Helpers that parse metrics with the official Prometheus client library."""

from prometheus_client.parser import text_string_to_metric_families

from relay.observability.metrics import Metrics


class Scrape:
    """The samples of one scrape, indexed by name and labels."""

    def __init__(self, text: bytes) -> None:
        self.families = {family.name: family for family in text_string_to_metric_families(text.decode())}
        samples = [sample for family in self.families.values() for sample in family.samples]
        self.values = {(sample.name, tuple(sorted(sample.labels.items()))): sample.value for sample in samples}
        assert len(self.values) == len(samples), "duplicate series"

    def value(self, name: str, **labels: str) -> float:
        """Return the value of the sample with exactly these labels."""
        return self.values[name, tuple(sorted(labels.items()))]

    def has(self, name: str, **labels: str) -> bool:
        """Return whether a sample with exactly these labels exists."""
        return (name, tuple(sorted(labels.items()))) in self.values


def scrape(metrics: Metrics) -> Scrape:
    """Scrape the process's metrics as Prometheus would."""
    return Scrape(metrics.exposition()[1])
