"""Fuzz Relay's parsers with Atheris, guided by coverage: `make fuzz`. Arguments are passed to libFuzzer.

The first byte of an input selects a target in `tests/fuzz/targets.py`. The corpus grows in `build/fuzz/corpus`. An
input that crashes or hangs is saved in `build/fuzz`; pass its path to run it again.
"""

import sys
from pathlib import Path

import atheris

with atheris.instrument_imports(include=["relay"]):
    from tests.fuzz.targets import SEEDS

OUTPUT = Path("build/fuzz")
TARGETS = list(SEEDS)
HANG_SECONDS = 10


def run_target(data: bytes) -> None:
    """Pass the rest of the input to the target that its first byte selects."""
    if data:
        TARGETS[data[0] % len(TARGETS)](data[1:])


def main() -> None:
    """Add the seeds to the corpus and start the fuzzer, which exits the process."""
    corpus = OUTPUT / "corpus"
    corpus.mkdir(parents=True, exist_ok=True)
    for index, target in enumerate(TARGETS):
        for number, seed in enumerate(SEEDS[target]):
            (corpus / f"{target.__name__}-{number}").write_bytes(bytes([index]) + seed)
    inputs = [] if any(not argument.startswith("-") for argument in sys.argv[1:]) else [str(corpus)]
    atheris.Setup([*sys.argv, f"-timeout={HANG_SECONDS}", f"-artifact_prefix={OUTPUT}/", *inputs], run_target)
    atheris.Fuzz()


if __name__ == "__main__":
    main()
