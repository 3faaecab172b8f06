"""Make aiokafka decode header names that are not UTF-8. Its own parser would never get past such a record."""

from typing import Any

from aiokafka.consumer import fetcher
from aiokafka.record import default_records, memory_records


def install() -> None:
    fetcher.MemoryRecords = memory_records._MemoryRecordsPy  # The compiled parser cannot be extended.
    memory_records.DefaultRecordBatch = _Batch


class _LenientBytes(bytearray):
    """A buffer whose slices escape invalid bytes when they are decoded."""

    def __getitem__(self, index: Any) -> Any:  # noqa: ANN401 - an index gives a byte, and a slice gives a buffer
        part = super().__getitem__(index)
        return _LenientBytes(part) if isinstance(index, slice) else part

    def decode(self, encoding: str = "utf-8", errors: str = "backslashreplace") -> str:
        return super().decode(encoding, errors)


class _Batch(default_records._DefaultRecordBatchPy):  # type: ignore[misc]  # aiokafka has no type information.
    _buffer: bytearray

    def _read_msg(self) -> object:
        try:
            return super()._read_msg()
        except UnicodeDecodeError:
            self._buffer = _LenientBytes(self._buffer)
            return super()._read_msg()
