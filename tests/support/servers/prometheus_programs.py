"""Find the Prometheus and promtool executables."""

from dataclasses import dataclass
from pathlib import Path

from tests.support.tools import find_program


@dataclass(frozen=True, slots=True)
class PrometheusPrograms:
    """The paths of the executables."""

    prometheus: Path
    promtool: Path


def find_prometheus_programs():
    return PrometheusPrograms(find_program("prometheus").path, find_program("promtool").path)
