"""The reads of a view for threads. Each method runs that of AsyncView on a BlockingTransport."""

import threading
from collections.abc import AsyncIterator, Iterable, Iterator, Mapping
from copy import copy
from dataclasses import replace
from typing import Any, Self, Unpack

import httpx

from ._answers import Entry, History, Hit, Page, Read, SearchPage, Synced
from ._caller import Caller
from ._filters import Filter, Id, Moment, Value
from ._fork import PerProcess, Pool
from ._live import AsyncLive, LiveOptions
from ._reads import AsyncView
from ._spec import PageQuery, Query, ViewSpec
from ._transport import BlockingTransport, InterruptError, finish


class Live[Document = dict[str, Any]]:
    """The results of a live query, as documents by id. One thread iterates; any thread may call close."""

    def __init__(self, results: AsyncLive[Document], transport: BlockingTransport) -> None:
        self._results = results
        self._transport = transport
        self._running = PerProcess(threading.Lock(), lambda _: threading.Lock())

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> dict[str, Document]:
        try:
            with self._running.get():
                self._transport.check()
                return finish(anext(self._results))
        except StopAsyncIteration, InterruptError:
            raise StopIteration from None
        finally:
            if self._transport.interrupted:
                self.close()

    def close(self) -> None:
        """Close the connection, and end the iteration."""
        self._transport.interrupt()
        if self._running.get().acquire(blocking=False):  # otherwise the iterating thread gets here, too
            try:
                finish(self._results.aclose())
            finally:
                self._running.get().release()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class View[
    Document = dict[str, Any],
    LookupT = Mapping[str, Value],
    FilterT = Filter,
    FieldT: str = str,
    SortT: str = str,
]:
    """A view, as one session reads it. Each read reflects the writes whose tokens the session has."""

    def __init__(
        self, caller: Caller, spec: ViewSpec[Document, LookupT, FilterT, FieldT, SortT], pool: Pool[httpx.Client]
    ) -> None:
        self._caller = caller
        self._spec = spec
        self._pool = pool
        self._view = AsyncView(caller, spec)
        self.name = spec.name

    def select(self, *paths: str) -> View[dict[str, Any], LookupT, FilterT, FieldT, SortT]:
        """Return the same view with only some paths of its documents. It does not change sync, history and live."""
        selected: View[Any, LookupT, FilterT, FieldT, SortT] = copy(self)
        selected._view = self._view.select(*paths)
        return selected

    def get(self, id: Id) -> Document | None:
        """Return a document, or None if it does not exist or is forbidden."""
        return finish(self._view.get(id))

    def read(self, id: Id) -> Read[Document]:
        """Return a document as get does, and whether it is outdated."""
        return finish(self._view.read(id))

    def sync(self, ids: Iterable[Id] = ()) -> Synced[Document]:
        """Return the documents of up to 100 ids. Without ids, only wait until the view has the session's writes."""
        return finish(self._view.sync(ids))

    def lookup(self, values: LookupT, *, limit: int | None = None, cursor: str | None = None) -> Page[Document]:
        """Return a page of the documents that have these values in the fields of a lookup."""
        return finish(self._view.lookup(values, limit=limit, cursor=cursor))

    def lookup_all(self, values: LookupT, *, limit: int | None = None) -> Iterator[Entry[Document]]:
        """Yield all documents of a lookup. limit is the size of the pages that are read."""
        return _iterate(self._view.lookup_all(values, limit=limit))

    def search(self, **options: Unpack[PageQuery[FilterT, FieldT, SortT]]) -> SearchPage[Document]:
        """Return a page of a search. A page with a cursor reflects the writes that the first page did."""
        return finish(self._view.search(**options))

    def search_all(self, **options: Unpack[Query[FilterT, SortT]]) -> Iterator[Hit[Document]]:
        """Yield all hits of a search. size is that of the pages that are read."""
        return _iterate(self._view.search_all(**options))

    def history(
        self,
        id: Id,
        *,
        since: Moment | None = None,
        until: Moment | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        documents: bool = False,
    ) -> History[Document]:
        """Return a page of the changes of a document. since and until are positions, or times with a zone."""
        return finish(self._view.history(id, since=since, until=until, limit=limit, cursor=cursor, documents=documents))

    def live(self, **options: Unpack[LiveOptions[LookupT, FilterT, SortT]]) -> Live[Document]:
        """Return the results of a live query: the present one, and a new one after each change."""
        transport = BlockingTransport(self._pool)
        return Live(AsyncView(replace(self._caller, transport=transport), self._spec).live(**options), transport)


def _iterate[T](source: AsyncIterator[T]) -> Iterator[T]:
    while True:
        try:
            yield finish(anext(source))
        except StopAsyncIteration:
            return
