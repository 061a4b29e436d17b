"""A scripted daemon behind httpx.MockTransport."""

import json
import logging
import unittest
from collections.abc import AsyncIterator, Iterator
from typing import Any
from unittest import mock

import httpx

from lanternist import AsyncCredential, AsyncLanternist, Credential, Lanternist
from lanternist._transport import AsyncTransport, BlockingTransport

URL = "http://127.0.0.1/prefix/"


def answer(body: Any = None, position: str | None = "0/10@7-1", status: int = 200, **headers: str) -> httpx.Response:
    headers = {name.replace("_", "-"): value for name, value in headers.items()}
    if position:
        headers["Lanternist-Position"] = position
    content = body if isinstance(body, bytes) else json.dumps(body or {"documents": []}).encode()
    return httpx.Response(status, content=content, headers=headers)


def problem(status: int, retry_after: str | None = None, **members: Any) -> httpx.Response:
    headers = {"Retry-After": retry_after} if retry_after else {}
    return httpx.Response(status, json={"status": status, "detail": "refused", **members}, headers=headers)


class Stream(httpx.SyncByteStream, httpx.AsyncByteStream):
    def __init__(self, *chunks: bytes | Exception) -> None:
        self.chunks = chunks
        self.closed = False

    def __iter__(self) -> Iterator[bytes]:
        for chunk in self.chunks:
            if isinstance(chunk, Exception):
                raise chunk
            yield chunk

    async def __aiter__(self) -> AsyncIterator[bytes]:
        for chunk in self:
            yield chunk

    def close(self) -> None:
        self.closed = True

    async def aclose(self) -> None:
        self.close()


Step = httpx.Response | Stream | Exception


class Scripted(unittest.TestCase):
    """Records requests and sleeps. A test fails unless it has used all steps of its script."""

    def setUp(self) -> None:
        self.script: list[Step] = []
        self.requests: list[httpx.Request] = []
        self.sleeps: list[float] = []
        for patch in (
            mock.patch.object(BlockingTransport, "sleep", mock.AsyncMock(side_effect=self.sleeps.append)),
            mock.patch.object(AsyncTransport, "sleep", mock.AsyncMock(side_effect=self.sleeps.append)),
            mock.patch.object(logging.getLogger("lanternist"), "handlers", [logging.NullHandler()]),
        ):
            patch.start()
            self.addCleanup(patch.stop)

    def tearDown(self) -> None:
        self.assertEqual(self.script, [])

    def handle(self, request: httpx.Request) -> httpx.Response:
        self.requests.append(request)
        step = self.script.pop(0)
        if isinstance(step, Exception):
            raise step
        if isinstance(step, Stream):
            return httpx.Response(200, stream=step, headers={"Content-Type": "text/event-stream"})
        return step

    def client(self, *script: Step, token: Credential = "key", **options: Any) -> Lanternist:
        self.script += script
        return Lanternist(URL, token, http=httpx.Client(transport=httpx.MockTransport(self.handle)), **options)

    def async_client(self, *script: Step, token: AsyncCredential = "key") -> AsyncLanternist:
        self.script += script
        return AsyncLanternist(URL, token, http=httpx.AsyncClient(transport=httpx.MockTransport(self.handle)))

    def sent_tokens(self) -> list[str | None]:
        return [json.loads(r.content)["token"] if r.content else r.url.params.get("after") for r in self.requests]

    def sent(self, header: str) -> list[str | None]:
        return [request.headers.get(header) for request in self.requests]
