"""All I/O of the client.

The other modules are coroutines that await only a Transport. The coroutines of BlockingTransport block and never
suspend, so finish() runs the same logic without an event loop.
"""

import asyncio
import inspect
import socket
import threading
from collections.abc import AsyncGenerator, Awaitable, Callable
from contextlib import closing, suppress
from typing import Protocol

import httpx

from ._fork import PerProcess, Pool


class _Refreshing[T](Protocol):
    def __call__(self, *, refresh: bool) -> T: ...


type Credential = str | Callable[[], str | None] | _Refreshing[str | None] | None
"""A key or JWT, or a function that returns the current one. Its optional parameter refresh is true after a 401."""

type _AsyncResult = Awaitable[str | None] | str | None

type AsyncCredential = str | Callable[[], _AsyncResult] | _Refreshing[_AsyncResult] | None
"""A Credential, or a coroutine function that returns the current one."""


class Transport(Protocol):
    """What the logic of the client needs from the world."""

    @property
    def http(self) -> httpx.Client | httpx.AsyncClient:
        """The pool of connections."""

    async def result[T](self, value: Awaitable[T] | T) -> T:
        """Return the result of a function of the application."""

    async def sleep(self, seconds: float) -> None:
        """Wait."""

    async def send(self, request: httpx.Request, *, stream: bool) -> httpx.Response:
        """Return the answer. With stream, the body of a 200 is not read, and the caller must close the answer."""

    def chunks(self, response: httpx.Response) -> AsyncGenerator[bytes]:
        """Yield the body of a streamed answer as it arrives."""

    async def close(self, response: httpx.Response) -> None:
        """Close a streamed answer."""


class AsyncTransport:
    """The Transport for asyncio."""

    def __init__(self, pool: Pool[httpx.AsyncClient]) -> None:
        self._pool = pool

    @property
    def http(self) -> httpx.AsyncClient:
        return self._pool.http

    async def result[T](self, value: Awaitable[T] | T) -> T:
        return await value if inspect.isawaitable(value) else value

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    async def send(self, request: httpx.Request, *, stream: bool) -> httpx.Response:
        self._pool.used = True
        response = await self.http.send(request, stream=stream, auth=None, follow_redirects=False)
        if response.status_code != 200:
            try:
                await response.aread()
            finally:
                await response.aclose()
        return response

    async def chunks(self, response: httpx.Response) -> AsyncGenerator[bytes]:
        async for chunk in response.aiter_bytes():
            yield chunk

    async def close(self, response: httpx.Response) -> None:
        await response.aclose()


class InterruptError(Exception):
    """BlockingTransport.interrupt was called."""


class BlockingTransport:
    """The Transport for threads. A live query has its own, so that another thread can interrupt it."""

    def __init__(self, pool: Pool[httpx.Client]) -> None:
        self._pool = pool
        self.interrupted = False
        self._wake = PerProcess(threading.Event(), lambda _: threading.Event())
        self._sockets: PerProcess[list[socket.socket]] = PerProcess([], lambda _: [])  # of the stream being read

    @property
    def http(self) -> httpx.Client:
        return self._pool.http

    def interrupt(self) -> None:
        """End a sleep or the reading of a stream, and refuse further requests."""
        self.interrupted = True
        self._wake.get().set()
        for connection in self._sockets.get():
            with suppress(OSError):  # it is closed already
                socket.socket.shutdown(connection, socket.SHUT_RDWR)  # the method of SSLSocket is not safe for threads

    async def result[T](self, value: Awaitable[T] | T) -> T:
        if inspect.isawaitable(value):
            if inspect.iscoroutine(value):
                value.close()
            raise TypeError("token: Lanternist cannot await a function; use AsyncLanternist")
        return value

    async def sleep(self, seconds: float) -> None:
        self._wake.get().wait(seconds)
        self.check()

    async def send(self, request: httpx.Request, *, stream: bool) -> httpx.Response:
        self.check()
        self._pool.used = True
        response = self.http.send(request, stream=stream, auth=None, follow_redirects=False)
        if response.status_code != 200:
            with closing(response):
                response.read()
        return response

    async def chunks(self, response: httpx.Response) -> AsyncGenerator[bytes]:
        sockets = self._sockets.get()
        network = response.extensions.get("network_stream")
        if network is not None and response.http_version != "HTTP/2":  # there, other requests share the socket
            sockets.extend(filter(None, [network.get_extra_info("socket")]))
        try:
            self.check()
            for chunk in response.iter_bytes():
                self.check()
                yield chunk
        except httpx.HTTPError:
            self.check()  # the interruption has broken the connection
            raise
        finally:
            sockets.clear()

    async def close(self, response: httpx.Response) -> None:
        response.close()

    def check(self) -> None:
        """Raise InterruptError after interrupt."""
        if self.interrupted:
            raise InterruptError


def finish[T](work: Awaitable[T]) -> T:
    """Run a coroutine that uses a BlockingTransport, and return its result."""
    try:
        next(work.__await__())
    except StopIteration as end:
        result: T = end.value
        return result
    raise RuntimeError("a coroutine of the blocking client has suspended")
