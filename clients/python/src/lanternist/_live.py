"""Live queries: their options, and the iterator over their results."""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import Any, Self, TypedDict

from ._caller import Call, Caller, check_seconds, path
from ._filters import Filter, Id, Value, filter_text, id_text, lookup_parameters
from ._fork import PerProcess
from ._result import Result
from ._spec import ViewSpec, check_options, parameters
from ._subscription import Subscription

_SILENCE = 45.0  # seconds; the daemon sends an event at least every 15


class LiveOptions[LookupT = Mapping[str, Value], FilterT = Filter, SortT: str = str](TypedDict, total=False):
    """The options of live. One of id, lookup and filter selects the documents; with sort, the default is all.

    sort orders the result as in a search, and limit keeps only its first documents.

    silence is the number of seconds without data after which a connection counts as broken. reconnects is the number of
    attempts in a row after which the last error is raised; by default, they never end.
    """

    id: Id
    lookup: LookupT
    filter: FilterT | Sequence[FilterT] | str
    sort: SortT | Sequence[SortT] | None
    limit: int | None
    silence: float
    reconnects: int | None


class _Reader[Document]:
    """Reads the results of a subscription, so that a cancelled wait loses none."""

    def __init__(self, subscription: Subscription[Document]) -> None:
        self._subscription = subscription
        self._results = subscription.results()
        self._next: asyncio.Task[dict[str, Document] | None] | None = None  # outlives a cancelled wait

    async def read(self) -> dict[str, Document] | None:
        try:
            return await anext(self._results, None)
        except asyncio.CancelledError:  # it has ended the generator
            self._results = self._subscription.results()
            raise

    async def read_in_task(self) -> dict[str, Document] | None:
        task = self._next = self._next or asyncio.create_task(self.read())
        if not task.done():
            await asyncio.wait([task])
        elif not task.exception() and not await self._subscription.has_same_user():  # the result has waited
            self._next = asyncio.create_task(self._restart())
            return await self.read_in_task()
        self._next = None
        return None if task.cancelled() else task.result()

    async def _restart(self) -> dict[str, Document]:
        await self._results.aclose()
        self._subscription.forget_user()
        self._results = self._subscription.results()
        return {}

    async def aclose(self) -> None:
        task, self._next = self._next, None
        if task is not None:
            task.cancel()
            await asyncio.gather(task, return_exceptions=True)  # the application has stopped waiting for its outcome
        await self._results.aclose()


class AsyncLive[Document = dict[str, Any]]:
    """The results of a live query, as documents by id.

    A cancelled wait, such as a timeout, loses no result. Inside `async with`, the connection stays open. Outside, it
    closes, and the next wait resumes the query. A forked process starts the query again, on its own connection.
    """

    def __init__(self, subscribe: Callable[[], Subscription[Document]]) -> None:
        self._reader = PerProcess(_Reader(subscribe()), lambda _: _Reader(subscribe()))
        self._entered = False
        self._closed = False

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> dict[str, Document]:
        reader = self._reader.get()
        if self._closed or (result := await (reader.read_in_task() if self._entered else reader.read())) is None:
            raise StopAsyncIteration
        return result

    async def aclose(self) -> None:
        """Close the connection, and end the iteration."""
        self._closed = True
        await self._reader.get().aclose()

    async def __aenter__(self) -> Self:
        self._entered = True
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()


def follow[Document](
    caller: Caller, spec: ViewSpec[Document, Any, Any, Any, Any], options: Mapping[str, Any]
) -> AsyncLive[Document]:
    """Check the options of a live query, and return its results. The first one opens the connection."""
    check_options("live", options, LiveOptions.__optional_keys__)
    window = _window(options)
    call = _call(spec.name, options, window)
    silence, reconnects = options.get("silence", _SILENCE), options.get("reconnects")
    check_seconds("silence", silence, zero=False)
    if reconnects is not None and reconnects < 0:
        raise ValueError("reconnects: want 0 or more, or None")
    call = replace(call, silence=silence)
    return AsyncLive(lambda: Subscription(caller, spec.name, call, Result(spec, ordered=bool(window)), reconnects))


def _window(options: Mapping[str, Any]) -> dict[str, str | list[str]]:
    """Return the parameters sort and limit."""
    sort, limit = options.get("sort") or None, options.get("limit")
    if limit is not None and (type(limit) is not int or limit < 1):
        raise ValueError("limit: want a whole number from 1")
    if limit is not None and sort is None:
        raise TypeError('live() needs sort beside limit, such as sort="-created"')
    return parameters({"sort": sort, "limit": limit})


def _call(view: str, options: Mapping[str, Any], window: dict[str, str | list[str]]) -> Call:
    selections = sum(name in options for name in ("id", "lookup", "filter"))
    if selections > 1 or not (selections or window):
        raise TypeError("live() takes exactly one of id, lookup and filter, or only sort and limit")
    if "id" in options:
        if window:
            raise TypeError("live() takes no sort beside id, which selects one document")
        return Call(path("live", view, id_text(options["id"])))
    if "lookup" in options:
        query = lookup_parameters(options["lookup"])
        if window and query.keys() & {"sort", "limit"}:
            raise ValueError("lookup: a field named sort or limit excludes the option sort; use filter")
    else:
        query = {"filter": text} if (text := filter_text(options.get("filter", {}))) else {}
    return Call(path("live", view), {**query, **window})
