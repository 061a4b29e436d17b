"""The tokens that the reads of a session must reflect."""

import re
import threading
from typing import NamedTuple

from ._fork import PerProcess

TOKENS_MAX = 1000

_TOKEN = re.compile(
    r"(?:xid:(?P<xid>[0-9]{1,20})|(?P<high>[0-9A-Fa-f]{1,8})/(?P<low>[0-9A-Fa-f]{1,8}))"
    r"(?:@(?P<epoch>[0-9]{1,20}-[0-9]{1,10}))?"
)


class _Position(NamedTuple):
    lsn: int
    text: str


class Tokens:
    """The newest position, and the transactions whose positions are not known yet. Safe for threads.

    Transaction ids do not follow the order of commits, so each stays until the daemon has resolved it. Positions of two
    epochs may belong to different histories, so each epoch has its own newest one. A position from the application has
    no epoch.
    """

    def __init__(self, *, only_writes: bool = False) -> None:
        self._only_writes = only_writes
        self._lock = PerProcess(threading.Lock(), lambda _: threading.Lock())
        self._positions: dict[str | None, _Position] = {}
        self._transactions: dict[str, None] = {}  # an ordered set

    def add(self, token: str) -> None:
        """Record a token from the application."""
        if not isinstance(token, str):
            raise TypeError(f"token: want a text, not {type(token).__name__}")
        match = _TOKEN.fullmatch(token)
        if match is None or (match["xid"] and not 0 < int(match["xid"]) < 1 << 64):
            raise ValueError("token: want a position such as 0/16B3748, or a transaction such as xid:1234")
        with self._lock.get():
            known = token in self._transactions if match["xid"] else match["epoch"] in self._positions
            if not known and len(self._transactions) + len(self._positions) >= TOKENS_MAX:
                raise ValueError(f"the session has {TOKENS_MAX} tokens already; read between writes, or use positions")
            if match["xid"]:
                self._transactions[token] = None
            else:
                _advance(self._positions, match)

    def reached(self, position: object, *, of_write: bool = False) -> None:
        """Record the position of an answer. It replaces the earlier positions of all epochs.

        With only_writes, an answer that resolves no transaction only gives these positions its epoch.
        """
        match = _TOKEN.fullmatch(position) if isinstance(position, str) else None
        if match is None or match["xid"]:
            return
        with self._lock.get():
            covered = max((p for p in self._positions.values() if p.lsn <= _lsn(match)), default=None)
            positions = {epoch: p for epoch, p in self._positions.items() if p.lsn > _lsn(match)}
            if of_write or not self._only_writes:
                _advance(positions, match)
            elif covered:
                text = covered.text.partition("@")[0] + match[0][match.end("low") :]
                positions.setdefault(match["epoch"], _Position(covered.lsn, text))
            self._positions = positions  # in one step, because another thread may fork

    def drop(self, token: str) -> None:
        """Forget a token. A position that has replaced it stays."""
        with self._lock.get():
            self._transactions.pop(token, None)
            self._positions = {epoch: p for epoch, p in self._positions.items() if p.text != token}

    def clear(self) -> None:
        """Forget all tokens."""
        with self._lock.get():
            self._transactions.clear()
            self._positions.clear()

    def transactions(self) -> list[str]:
        """Return the xid: tokens."""
        with self._lock.get():
            return list(self._transactions)

    def position(self) -> str | None:
        """Return the newest position."""
        with self._lock.get():
            return max(self._positions.values()).text if self._positions else None

    def all(self) -> list[str]:
        """Return all tokens."""
        with self._lock.get():
            return [*self._transactions, *(p.text for p in self._positions.values())]


def _advance(positions: dict[str | None, _Position], match: re.Match[str]) -> None:
    new = _Position(_lsn(match), match[0])
    positions[match["epoch"]] = max(new, positions.get(match["epoch"], new))


def _lsn(match: re.Match[str]) -> int:
    return int(match["high"], 16) << 32 | int(match["low"], 16)
