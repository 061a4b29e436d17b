"""State that a forked process must not share with its parent: connections and locks."""

import os
from collections.abc import Callable
from contextlib import suppress
from copy import copy
from typing import Any
from weakref import WeakSet

import httpcore
import httpx

_TRANSPORTS = (httpx.BaseTransport, httpx.AsyncBaseTransport)
_WITHOUT_CONNECTIONS = (httpx.MockTransport, httpx.WSGITransport, httpx.ASGITransport)
_POOLS = (httpcore.ConnectionPool, httpcore.AsyncConnectionPool)

_forks = 0  # distinguishes a process from an ancestor that had the same id
_existing: WeakSet[PerProcess[Any]] = WeakSet()
_inherited: list[PerProcess[Any]] = []  # finalizers would close the parent's streams


class PerProcess[T]:
    """A value of which each process has its own. renew makes that of a child from that of its parent."""

    def __init__(self, value: T, renew: Callable[[T], T]) -> None:
        self._values = {(os.getpid(), _forks): value}
        self._renew = renew
        _existing.add(self)

    def get(self) -> T:
        """Return the value of this process. It takes no lock."""
        process = os.getpid(), _forks  # uWSGI forks without calling _after_fork
        if process not in self._values:
            self._values.setdefault(process, self._renew(list(self._values.values())[-1]))
        return self._values[process]


def _after_fork() -> None:
    global _forks
    _forks += 1
    _inherited[:] = _existing
    for value in _inherited:
        with suppress(RuntimeError):  # its first use raises it again
            value.get()


if hasattr(os, "register_at_fork"):  # Windows has no fork
    os.register_at_fork(after_in_child=_after_fork)


class Pool[Http: (httpx.Client, httpx.AsyncClient)]:
    """An httpx client. A forked process gets a copy with the same settings and no connections."""

    def __init__(self, http: Http) -> None:
        self.used = False  # a request has been sent
        self._http: PerProcess[Http] = PerProcess(http, self._copy_client)

    @staticmethod
    def of(http: Http) -> Pool[Http]:
        """Return the Pool of an httpx client. A child may pass one that its parent has passed to another Lanternist."""
        if "_lanternist" not in vars(http):
            vars(http)["_lanternist"] = Pool(http)
        pool: Pool[Http] = vars(http)["_lanternist"]
        return pool

    @property
    def http(self) -> Http:
        """The client of this process."""
        return self._http.get()

    # httpx has no public way to copy a client, or to drop its connections without closing them.
    def _copy_client(self, http: Http) -> Http:
        own = copy(http)
        own.cookies = http.cookies  # the setter makes a new jar, with a new lock
        own._transport = self._copy(http._transport)
        own._mounts = {pattern: mount and self._copy(mount) for pattern, mount in http._mounts.items()}
        return own

    def _copy(self, part: Any) -> Any:
        """Copy a transport, with the transports and pools that it wraps."""
        own = copy(part)
        if isinstance(part, _POOLS):
            own._connections, own._requests = [], []
            for pool in (own, part):  # at exit, the finalizer of an inherited stream takes the lock of part
                pool._optional_thread_lock = type(part._optional_thread_lock)()
            return own
        inner = {
            name: self._copy(value) for name, value in vars(part).items() if isinstance(value, _TRANSPORTS + _POOLS)
        }
        if self.used and not inner and not isinstance(part, _WITHOUT_CONNECTIONS):
            raise RuntimeError(
                f"http: {type(part).__name__} may have connections of the parent process; "
                "create the httpx client and the Lanternist client after the fork"
            )
        vars(own).update(inner)
        return own
