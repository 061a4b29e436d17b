"""Live queries: builds whole results from events, and reconnects."""

import logging
import random
from collections.abc import AsyncGenerator, Mapping, Sequence
from contextlib import aclosing
from dataclasses import replace
from typing import Any, Generic

import httpx
from typing_extensions import Self, TypedDict

from ._answers import Document
from ._caller import Call, Caller, check_seconds, checked, log, network_error, path
from ._errors import LanternistError, NetworkError, ProblemError, ProtocolError, problem_error
from ._filters import Id, filter_text, id_text, lookup_parameters
from ._json import decode_object
from ._spec import FilterT, LookupT, ViewSpec, check_options
from ._sse import Event, EventParser
from ._user import User, user_of

_SILENCE = 45.0  # seconds; the daemon sends an event at least every 15
_BACKOFF_MIN = 0.5
_BACKOFF_MAX = 30.0
_DELAY_MAX = 60.0  # bounds the times that the server asks for
_ACCESS_ENDED = (401, 403, 404, 422)  # 422: a field of the query may have become hidden


class LiveOptions(TypedDict, Generic[LookupT, FilterT], total=False):
    """The options of live. Exactly one of id, lookup and filter selects the documents.

    silence is the number of seconds without data after which a connection counts as broken. reconnects is the number of
    attempts in a row after which the last error is raised; by default, they never end.
    """

    id: Id
    lookup: LookupT
    filter: FilterT | Sequence[FilterT] | str
    silence: float
    reconnects: int | None


class AsyncLive(Generic[Document]):
    """The results of a live query, as documents by id. To end a wait from another task, cancel the waiting task."""

    def __init__(self, results: AsyncGenerator[dict[str, Document], None]) -> None:
        self._results = results

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> dict[str, Document]:
        return await anext(self._results)

    async def aclose(self) -> None:
        """Close the connection, and end the iteration."""
        await self._results.aclose()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()


def follow(
    caller: Caller, spec: ViewSpec[Document, Any, Any, Any, Any], options: Mapping[str, Any]
) -> AsyncGenerator[dict[str, Document], None]:
    """Check the options of a live query, and return its results. The first one opens the connection."""
    check_options("live", options, LiveOptions.__optional_keys__)
    if sum(name in options for name in ("id", "lookup", "filter")) != 1:
        raise TypeError("live() takes exactly one of id, lookup and filter")
    if "id" in options:
        call = Call(path("live", spec.name, id_text(options["id"])))
    elif "lookup" in options:
        call = Call(path("live", spec.name), lookup_parameters(options["lookup"]))
    else:
        call = Call(path("live", spec.name), {"filter": text} if (text := filter_text(options["filter"])) else {})
    silence, reconnects = options.get("silence", _SILENCE), options.get("reconnects")
    check_seconds("silence", silence, zero=False)
    if reconnects is not None and reconnects < 0:
        raise ValueError("reconnects: want 0 or more, or None")
    return _Subscription(caller, spec, replace(call, silence=silence), reconnects).results()


class _Result(Generic[Document]):
    """The result as of the last whole batch, and the changes of the next one."""

    def __init__(self, spec: ViewSpec[Document, Any, Any, Any, Any]) -> None:
        self._spec = spec
        self.documents: dict[str, Document] | None = None  # None before the first batch
        self.event_id: str | None = None
        self._ids: set[str] | None = None  # of the batch's start
        self._changes: dict[str, Document | None] = {}

    def discard(self) -> None:
        """Forget the unfinished batch."""
        self._ids, self._changes = None, {}

    def clear(self) -> bool:
        """Drop all documents. Report whether there were any."""
        self.event_id = None
        if not self.documents:
            return False
        self.documents = {}
        return True

    def collect(self, event: Event) -> None:
        """Add an event to the batch. It ignores unknown events."""
        if event.name == "start":
            self._ids, self._changes = set(decode_object(event.data, "ids")["ids"]), {}
        elif event.name == "put":
            put = decode_object(event.data, "id", "document")
            self._changes[put["id"]] = self._spec.document(put["document"])
        elif event.name == "remove":
            self._changes[decode_object(event.data, "id")["id"]] = None

    def commit(self, event_id: str | None) -> dict[str, Document] | None:
        """Apply the batch. Return a copy of the result, ordered by id, unless it is unchanged."""
        old, ids, changes = self.documents, self._ids, self._changes
        self.discard()
        kept = {id: document for id, document in (old or {}).items() if ids is None or id in ids}
        if ids is not None and ids - kept.keys() - changes.keys():  # possible after a crash of the daemon
            self.event_id = None
            raise NetworkError("the stream has listed a document without sending it")
        self.event_id = event_id
        if old is not None and not changes and len(kept) == len(old):
            return None
        merged = {**kept, **changes}
        self.documents = {id: document for id in sorted(merged) if (document := merged[id]) is not None}
        if ids is not None and self.documents == old:  # a reconnection has sent the same documents again
            return None
        return dict(self.documents)


class _UserChangedError(Exception):
    """The user of the result may no longer be that of the token function."""


class _Subscription(Generic[Document]):
    """One live query, over any number of connections."""

    def __init__(
        self, caller: Caller, spec: ViewSpec[Document, Any, Any, Any, Any], call: Call, reconnects: int | None
    ) -> None:
        self._caller = caller
        self._view = spec.name
        self._call = call
        self._reconnects = reconnects
        self._result = _Result(spec)
        self._retry = 0.0  # the seconds of the last retry: field
        self._failures = 0  # connections that have ended since the last whole batch
        self._expired = False  # a stream has ended with 401 since the last whole batch
        self._user: User | None = None  # of the last connection

    async def results(self) -> AsyncGenerator[dict[str, Document], None]:
        while True:
            try:
                async with aclosing(self._results_of_user()) as results:
                    async for result in results:
                        yield result
            except _UserChangedError as error:
                log.info("live query of %s: %s; reconnecting", self._view, error)
            self._user, self._expired = None, False
            if self._result.clear():
                yield {}
            await self._caller.transport.sleep(_BACKOFF_MIN)

    async def _check_user(self) -> None:
        try:
            left = self._user is not None and await self._caller.has_left(self._user)
        except Exception as error:  # the next connection raises it, if it lasts
            raise _UserChangedError(f"the token function has raised {type(error).__name__}") from error
        if left:
            raise _UserChangedError("the user of the credential has changed")

    async def _results_of_user(self) -> AsyncGenerator[dict[str, Document], None]:
        while True:
            response = None
            try:
                await self._check_user()
                response = await self._open()
                self._user = user_of(response.request.headers.get("Authorization", "").removeprefix("Bearer "))
                async with aclosing(self._receive(response)) as results:
                    async for result in results:
                        yield result
                raise NetworkError("the daemon has ended the stream")
            except (NetworkError, ProblemError) as error:
                failure: LanternistError = error
            finally:
                if response is not None:
                    await self._caller.transport.close(response)
            delay = self._delay(failure, opened=response is not None)
            if delay is None:
                if isinstance(failure, ProblemError) and failure.status in _ACCESS_ENDED and self._result.documents:
                    yield {}
                raise failure
            level = logging.INFO if self._failures == 1 and response is not None else logging.WARNING
            log.log(level, "live query of %s: %s; reconnecting in %.1f s", self._view, failure, delay)
            await self._caller.transport.sleep(delay)

    async def _open(self) -> httpx.Response:
        # The pool must not reuse the connection, because BlockingTransport.interrupt shuts its socket down.
        headers = {"Accept": "text/event-stream", "Accept-Encoding": "identity", "Connection": "close"}
        if self._result.event_id:
            headers["Last-Event-ID"] = self._result.event_id
        self._result.discard()
        return checked(await self._caller.read(self._view, replace(self._call, headers=headers)))

    async def _receive(self, response: httpx.Response) -> AsyncGenerator[dict[str, Document], None]:
        if not response.headers.get("Content-Type", "").startswith("text/event-stream"):
            raise ProtocolError("the answer is not a stream of server-sent events")
        parser = EventParser()
        try:
            async with aclosing(self._caller.transport.chunks(response)) as chunks:
                async for chunk in chunks:
                    events = parser.feed(chunk)
                    if parser.retry is not None:
                        self._retry = parser.retry
                    for event in events:
                        if event.name == "current":
                            await self._check_user()
                        if (result := self._handle(event)) is not None:
                            yield result
        except httpx.HTTPError as error:
            raise network_error(error) from error

    def _handle(self, event: Event) -> dict[str, Document] | None:
        if event.name == "problem":
            problem = decode_object(event.data, "status")
            raise problem_error(problem["status"], problem)
        if event.name != "current":
            self._result.collect(event)
            return None
        result = self._result.commit(event.id)
        self._caller.tokens.reached(decode_object(event.data).get("position"))
        self._failures, self._expired = 0, False
        return result

    def _delay(self, failure: LanternistError, *, opened: bool) -> float | None:
        """Return the seconds before the next connection, or None if the failure ends the query."""
        asked = self._retry
        if isinstance(failure, ProblemError):
            if failure.status == 401 and opened and not self._expired:
                self._expired = True
                return 0.0
            if not _is_transient(failure.status, opened=opened):
                return None
            asked = max(asked, failure.retry_after or 0)
        if self._reconnects is not None and self._failures >= self._reconnects:
            return None
        backoff = min(_BACKOFF_MAX, _BACKOFF_MIN * 2.0 ** min(self._failures, 16)) * random.uniform(0.5, 1)
        self._failures += 1
        return max(backoff, min(asked, _DELAY_MAX))


def _is_transient(status: int, *, opened: bool) -> bool:
    return status in (408, 429) or (status >= 500 and status != 501) or (opened and status in (409, 410))
