"""Parses server-sent events from bytes.

It does not use the lines of httpx, which also end at U+2028 and other characters that a document may contain.
"""

import re
from typing import NamedTuple

_LINE_END = re.compile(rb"\r\n|\r|\n")
_BOM = b"\xef\xbb\xbf"


class Event(NamedTuple):
    """An event. id is the last one that the stream has set."""

    name: str
    data: bytes
    id: str | None


class EventParser:
    """The parser of one connection. retry has the seconds that the stream has asked to wait before a reconnection."""

    def __init__(self) -> None:
        self.retry: float | None = None
        self._parts: list[bytes] = []  # of the unfinished line
        self._first_line = True
        self._after_cr = False
        self._name = ""
        self._data: list[bytes] = []
        self._id: str | None = None

    def feed(self, chunk: bytes) -> list[Event]:
        """Return the events that the chunk completes."""
        if not chunk:
            return []
        start = 1 if self._after_cr and chunk.startswith(b"\n") else 0
        self._after_cr = chunk.endswith(b"\r")
        *ends, rest = _LINE_END.split(chunk[start:])
        events = []
        for end in ends:
            line, self._parts = b"".join([*self._parts, end]), []
            if self._first_line:
                line, self._first_line = line.removeprefix(_BOM), False
            if line:
                self._set(line)
                continue
            if self._data:
                events.append(Event(self._name or "message", b"\n".join(self._data), self._id))
            self._name, self._data = "", []
        self._parts.append(rest)
        return events

    def _set(self, line: bytes) -> None:
        field, _, value = line.partition(b":")
        value = value.removeprefix(b" ")
        if field == b"data":
            self._data.append(value)
        elif field == b"event":
            self._name = value.decode(errors="replace")
        elif field == b"id" and b"\0" not in value:
            self._id = value.decode(errors="replace")
        elif field == b"retry" and value.isdigit():
            self.retry = float(value) / 1000
