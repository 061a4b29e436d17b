"""The reads of a view. The blocking View runs the same coroutines."""

from collections.abc import AsyncGenerator, Iterable, Mapping
from copy import copy
from decimal import Decimal
from typing import Any, Unpack, cast

import httpx

from ._answers import Entry, History, Hit, Page, Read, SearchPage, Synced
from ._caller import POSITION, Call, Caller, checked, path
from ._filters import Filter, Id, Moment, Value, id_text, lookup_parameters, names_text, names_zone
from ._json import Numbers, convert, decode_object
from ._live import AsyncLive, LiveOptions, follow
from ._spec import PageQuery, Query, ViewSpec, check_options, parameters

ROUTE_NAMES = frozenset({"asof", "generations", "rebuild", "retire", "rollback", "search", "sync", "verify"})
"""The ids whose paths belong to other routes."""

_FLOATS = frozenset({"score", "distance", "min", "max", "sum", "avg"})  # of hits and of statistics
_GROUP_NUMBERS: Numbers = {"stats": {"min": Decimal, "max": Decimal, "sum": Decimal, "avg": float}}


def _fits_path(id: str) -> bool:
    """Report whether an id can end a path. Proxies also rewrite escaped dots and slashes."""
    return id not in ROUTE_NAMES and "/" not in id and bool(id.strip("."))


class AsyncView[
    Document = dict[str, Any],
    LookupT = Mapping[str, Value],
    FilterT = Filter,
    FieldT: str = str,
    SortT: str = str,
]:
    """A view, as one session reads it. Each read reflects the writes whose tokens the session has."""

    def __init__(self, caller: Caller, spec: ViewSpec[Document, LookupT, FilterT, FieldT, SortT]) -> None:
        self._caller = caller
        self._spec = spec
        self._selection: dict[str, str] = {}  # the parameter fields
        self.name = spec.name

    def select(self, *paths: str) -> AsyncView[dict[str, Any], LookupT, FilterT, FieldT, SortT]:
        """Return the same view with only some paths of its documents. It does not change sync, history and live."""
        if not any(paths):
            raise ValueError("select: want at least one path")
        selected: AsyncView[Any, LookupT, FilterT, FieldT, SortT] = copy(self)
        selected._selection = {"fields": names_text(paths, "select")}
        return selected

    async def get(self, id: Id) -> Document | None:
        """Return a document, or None if it does not exist or is forbidden."""
        return (await self.read(id))["document"]

    async def read(self, id: Id) -> Read[Document]:
        """Return a document as get does, and whether it is outdated."""
        text = id_text(id)
        place, query = (text, {}) if _fits_path(text) else ("-", {"document_id": text})
        call = Call(path("views", self.name, place), query | self._selection)
        response = await self._caller.read(self.name, call, [text])
        outdated = response.headers.get("Lanternist-Outdated") == "true"
        if response.status_code == 404 and POSITION in response.headers:  # an unknown view has no position
            return {"document": None, "outdated": outdated}
        return {"document": self._spec.document(decode_object(checked(response).content)), "outdated": outdated}

    async def sync(self, ids: Iterable[Id] = ()) -> Synced[Document]:
        """Return the documents of up to 100 ids. Without ids, only wait until the view has the session's writes."""
        if isinstance(ids, str | bytes):
            raise TypeError("ids: want a list of ids, not one text")
        response = await self._caller.sync(self.name, [id_text(id) for id in ids])
        return cast("Synced[Document]", self._answer(response, "documents"))

    async def lookup(self, values: LookupT, *, limit: int | None = None, cursor: str | None = None) -> Page[Document]:
        """Return a page of the documents that have these values in the fields of a lookup."""
        query = lookup_parameters(values) | parameters({"limit": limit, "cursor": cursor})
        if query.keys() & self._selection.keys():
            raise ValueError("lookup: a field called 'fields' cannot be used together with select")
        response = await self._caller.read(self.name, Call(path("views", self.name), query | self._selection))
        return cast("Page[Document]", self._answer(response, "documents"))

    async def lookup_all(self, values: LookupT, *, limit: int | None = None) -> AsyncGenerator[Entry[Document]]:
        """Yield all documents of a lookup. limit is the size of the pages that are read."""
        cursor = None
        while True:
            page = await self.lookup(values, limit=limit, cursor=cursor)
            for entry in page["documents"]:
                yield entry
            if not (cursor := page.get("cursor")):
                return

    async def search(self, **options: Unpack[PageQuery[FilterT, FieldT, SortT]]) -> SearchPage[Document]:
        """Return a page of a search. A page with a cursor reflects the writes that the first page did."""
        check_options("search", options, PageQuery.__optional_keys__)
        return await self._search(self._with_zone(options))

    async def search_all(self, **options: Unpack[Query[FilterT, SortT]]) -> AsyncGenerator[Hit[Document]]:
        """Yield all hits of a search. size is that of the pages that are read."""
        check_options("search_all", options, Query.__optional_keys__)
        query = self._with_zone(options)
        if query.get("size") == "0":
            raise ValueError("size: want at least 1; for the total alone, use search(size=0)")
        while True:
            page = await self._search(query)
            for hit in page["documents"]:
                yield hit
            if not (cursor := page.get("cursor")):
                return
            query["cursor"] = cursor

    async def history(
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
        text = id_text(id)
        query = parameters({"from": since, "to": until, "limit": limit, "cursor": cursor, "documents": documents})
        if text in ("", "/"):  # no path can have these
            query["document_id"], text = text, "-"
        call = Call(path("views", self.name, text, "history"), query)
        if not cursor and self._caller.tokens.all():  # the route takes no token
            checked(await self._caller.sync(self.name, ()))
        return cast("History[Document]", self._answer(await self._caller.send(call), "changes"))

    def live(self, **options: Unpack[LiveOptions[LookupT, FilterT, SortT]]) -> AsyncLive[Document]:
        """Return the results of a live query: the present one, and a new one after each change."""
        return follow(self._caller, self._spec, options)

    def _with_zone(self, options: Mapping[str, Any]) -> dict[str, str | list[str]]:
        """Return the parameters of a search. Add the session's zone, unless the options name a zone."""
        query = parameters(options)
        if self._caller.zone is not None and not names_zone(options.get("group_by")):
            query.setdefault("zone", self._caller.zone())
        return query

    async def _search(self, query: dict[str, str | list[str]]) -> SearchPage[Document]:
        query = {**query, **self._selection}
        beside_token = {"vectors": query.pop("vectors")} if "vectors" in query else {}
        call = Call(path("views", self.name, "search"), query, beside_token=beside_token)
        # The daemon refuses a cursor with a token that is newer than the first page.
        response = await (self._caller.send(call) if "cursor" in query else self._caller.read(self.name, call))
        page = self._answer(response, "documents")
        for entry in (*page["documents"], *page.get("stats", ())):
            for name in entry.keys() & _FLOATS:
                entry[name] = float(entry[name])
        convert(page, {"groups": _GROUP_NUMBERS})
        return cast("SearchPage[Document]", page)

    def _answer(self, response: httpx.Response, member: str) -> dict[str, Any]:
        """Return an answer whose member is a list of objects with documents."""
        answer = decode_object(checked(response).content, member)
        for entry in answer[member]:
            if "document" in entry:
                entry["document"] = self._spec.document(entry["document"])
        return answer
