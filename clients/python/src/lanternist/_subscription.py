"""Reads the events of a live query, and reconnects."""

import logging
import random
from collections.abc import AsyncGenerator
from contextlib import aclosing
from dataclasses import replace

import httpx

from ._caller import Call, Caller, TokenFunctionError, checked, log, network_error
from ._errors import LanternistError, NetworkError, ProblemError, ProtocolError, problem_error
from ._json import decode_object
from ._result import Result
from ._sse import Event, EventParser
from ._user import User, user_of

_BACKOFF_MIN = 0.5
_BACKOFF_MAX = 30.0
_DELAY_MAX = 60.0  # bounds the times that the server asks for
_RENEWALS_MAX = 7  # attempts with an expired JWT; they give a late cache at least 30 seconds
_ACCESS_ENDED = (401, 403, 404, 422)  # 422: a field of the query may have become hidden


class _UserChangedError(Exception):
    """The user of the result may no longer be that of the token function."""


class Subscription[Document]:
    """One live query, over any number of connections."""

    def __init__(self, caller: Caller, view: str, call: Call, result: Result[Document], reconnects: int | None) -> None:
        self._caller = replace(caller, live=True)
        self._view = view
        self._call = call
        self._reconnects = reconnects
        self._result = result
        self._retry = 0.0  # the seconds of the last retry: field
        self._failures = 0  # connections that have ended since the last whole batch
        self._expired = False  # a stream has ended with 401 since the last whole batch
        self._user: User | None = None  # of the last connection
        self._sent = ""  # the credential of the last request
        self._accepted = ""  # the last credential that has worked

    async def results(self) -> AsyncGenerator[dict[str, Document]]:
        while True:
            try:
                async with aclosing(self._results_of_user()) as results:
                    async for result in results:
                        yield result
            except _UserChangedError as error:
                log.info("live query of %s: %s; reconnecting", self._view, error)
            if self.forget_user():
                yield {}
            await self._caller.transport.sleep(_BACKOFF_MIN)

    def forget_user(self) -> bool:
        """Drop the user and the documents. Report whether there were any."""
        self._user, self._expired = None, False
        return self._result.clear()

    async def has_same_user(self) -> bool:
        """Report whether the token function confirms the user of the result."""
        try:
            return self._user is None or not await self._caller.has_left(self._user)
        except (TokenFunctionError, TypeError, ValueError) as error:  # the next connection gets it too, if it lasts
            log.info("live query of %s: %s", self._view, error)
            return False

    async def _check_user(self) -> None:
        if not await self.has_same_user():
            raise _UserChangedError("the user of the credential has changed")

    async def _results_of_user(self) -> AsyncGenerator[dict[str, Document]]:
        while True:
            response = None
            try:
                await self._check_user()
                response = await self._open()
                self._user = user_of(self._sent)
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
            if delay != 0 and _ends_access(failure) and self._result.clear():
                yield {}
            if delay is None:
                raise failure.raised if isinstance(failure, TokenFunctionError) else failure
            level = logging.INFO if self._failures == 1 and response is not None else logging.WARNING
            log.log(level, "live query of %s: %s; reconnecting in %.1f s", self._view, failure, delay)
            await self._caller.transport.sleep(delay)

    async def _open(self) -> httpx.Response:
        # The pool must not reuse the connection, because BlockingTransport.interrupt shuts its socket down.
        headers = {"Accept": "text/event-stream", "Accept-Encoding": "identity", "Connection": "close"}
        if self._result.event_id:
            headers["Last-Event-ID"] = self._result.event_id
        self._result.discard()
        response = await self._caller.read(self._view, replace(self._call, headers=headers, refresh=self._expired))
        self._sent = response.request.headers.get("Authorization", "").removeprefix("Bearer ")
        return checked(response)

    async def _receive(self, response: httpx.Response) -> AsyncGenerator[dict[str, Document]]:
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
        self._failures, self._expired, self._accepted = 0, False, self._sent
        return result

    def _delay(self, failure: LanternistError, *, opened: bool) -> float | None:
        """Return the seconds before the next connection, or None if the failure ends the query."""
        asked = self._retry
        if isinstance(failure, TokenFunctionError) and self._result.documents is None:
            return None
        if isinstance(failure, ProblemError):
            if failure.status == 401 and opened and not self._expired:
                self._expired, self._accepted = True, self._sent
                return 0.0
            if failure.status == 401 and self._awaits_renewal():
                asked = 0
            elif not _is_transient(failure.status, opened=opened):
                return None
            asked = max(asked, failure.retry_after or 0)
        if self._reconnects is not None and self._failures >= self._reconnects:
            return None
        backoff = min(_BACKOFF_MAX, _BACKOFF_MIN * 2.0 ** min(self._failures, 16)) * random.uniform(0.5, 1)
        self._failures += 1
        return max(backoff, min(asked, _DELAY_MAX))

    def _awaits_renewal(self) -> bool:
        """Report whether the token function has returned an expired JWT again, as a late cache does."""
        repeated = self._sent == self._accepted and self._sent.count(".") == 2
        return repeated and callable(self._caller.credential) and self._failures < _RENEWALS_MAX


def _ends_access(failure: LanternistError) -> bool:
    if isinstance(failure, ProblemError):
        return failure.status in _ACCESS_ENDED
    return isinstance(failure, TokenFunctionError)


def _is_transient(status: int, *, opened: bool) -> bool:
    return status in (408, 429) or (status >= 500 and status != 501) or (opened and status in (409, 410))
