import asyncio
import base64
import json
import socket
import threading
import unittest
from collections.abc import AsyncIterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import httpx
from fake import Scripted, Stream, answer, problem

import lanternist


def event(name: str, **data: Any) -> bytes:
    return f"event: {name}\ndata: {json.dumps(data, ensure_ascii=False)}\n\n".encode()


def put(id: str, n: object) -> bytes:
    return event("put", id=id, version=1, document={"n": n}, unknown=True)


def current(n: int) -> bytes:
    return f"id: {n}.hash\n".encode() + event("current", position=f"0/{n}@7-1")


def jwt(**claims: object) -> str:
    return f"header.{base64.urlsafe_b64encode(json.dumps(claims).encode()).decode().rstrip('=')}.signature"


FIRST = event("start", ids=["a"]) + put("a", 1) + current(1)
EXPIRED = event("problem", status=401, detail="expired")
A1 = {"a": {"n": 1}}


class LiveTest(Scripted):
    def collect(self, api: lanternist.Lanternist, error: type[Exception], **options: Any) -> list[object]:
        results: list[object] = []
        with self.assertRaises(error):
            results.extend(api.view("orders").live(filter={}, **options))
        return results

    def test_yields_whole_batches_that_change_something(self) -> None:
        text = FIRST + current(2) + event("new") + put("9", "\u2028") + put("10", 3) + event("remove", id="a")
        text += current(3) + put("9", "unfinished") + event("problem", status=422, detail="too large")
        for chunks in ([text], [bytes([byte]) for byte in text]):
            api = self.client(Stream(*chunks))
            want = [A1, {"10": {"n": 3}, "9": {"n": "\u2028"}}, {}]
            self.assertEqual(repr(self.collect(api, lanternist.InvalidError)), repr(want))
            self.assertEqual(api.position, "0/3@7-1")

    def test_resumes_from_the_last_whole_batch(self) -> None:
        api = self.client(
            Stream(b"retry: 4000\n\n", FIRST, put("b", 2), current(2), put("a", "lost"), b"id: 3.hash\n"),
            Stream(event("start", ids=["a", "b"]), current(4), httpx.ReadTimeout("silent")),
            Stream(event("start", ids=["a"]), current(5), event("problem", status=503, detail="promoted")),
            problem(422),
        )
        self.assertEqual(self.collect(api, lanternist.InvalidError), [A1, {**A1, "b": {"n": 2}}, A1, {}])
        self.assertEqual(self.sent("Last-Event-ID"), [None, "2.hash", "4.hash", "5.hash"])
        self.assertEqual(self.sent_tokens(), [None, "0/2@7-1", "0/4@7-1", "0/5@7-1"])
        self.assertEqual((self.sleeps, self.requests[0].extensions["timeout"]["read"]), ([4, 4, 4], 45))

    def test_does_not_repeat_a_result_after_reconnecting(self) -> None:
        api = self.client(Stream(FIRST), Stream(FIRST), problem(422))
        self.assertEqual(self.collect(api, lanternist.InvalidError), [A1, {}])

    def test_begins_again_if_a_listed_document_is_missing(self) -> None:
        api = self.client(Stream(FIRST), Stream(event("start", ids=["a", "b"]), current(2)), problem(422))
        self.assertEqual(self.collect(api, lanternist.InvalidError), [A1, {}])
        self.assertEqual(self.sent("Last-Event-ID"), [None, "1.hash", None])

    def test_backs_off_and_gives_up(self) -> None:
        api = self.client(*[httpx.ConnectError("refused")] * 8, problem(429, "9999"), problem(502))
        self.assertEqual(self.collect(api, lanternist.ProblemError, reconnects=9), [])
        for slept, most in zip(self.sleeps[:-1], [0.5, 1, 2, 4, 8, 16, 30, 30], strict=True):
            self.assertTrue(most / 2 <= slept <= most, self.sleeps)
        self.assertEqual(self.sleeps[-1], 60)

    def test_the_end_of_access_empties_the_result(self) -> None:
        for status, error in ((403, lanternist.ForbiddenError), (404, lanternist.NotFoundError)):
            ended = Stream(FIRST, put("b", 2), event("problem", status=status, detail="ended"))
            self.assertEqual(self.collect(self.client(ended), error), [A1, {}])
            self.assertEqual(self.collect(self.client(Stream(FIRST), problem(status)), error), [A1, {}])
            self.assertEqual(self.collect(self.client(problem(status)), error), [])

    def test_renews_an_expired_credential(self) -> None:
        api = self.client(
            Stream(FIRST, EXPIRED),
            Stream(current(2), EXPIRED),
            Stream(EXPIRED),
            token=lambda: jwt(exp=len(self.requests)),
        )
        self.assertEqual(self.collect(api, lanternist.UnauthorizedError), [A1, {}])
        self.assertEqual(self.sent("Authorization"), [f"Bearer {jwt(exp=n)}" for n in range(3)])
        api = self.client(Stream(FIRST, EXPIRED), problem(401))
        self.assertEqual(self.collect(api, lanternist.UnauthorizedError), [A1, {}])

    def test_tells_the_token_function_to_refresh(self) -> None:
        def token(refresh: bool) -> str:
            return jwt(exp=int(refresh))

        api = self.client(problem(401), answer(), Stream(FIRST, EXPIRED), problem(404), token=token)
        api.view("orders").get(1)
        self.collect(api, lanternist.NotFoundError)
        self.assertEqual(self.sent("Authorization"), [f"Bearer {jwt(exp=n)}" for n in (0, 1, 0, 1)])

    def test_leaves_other_parameters_of_the_token_function_alone(self) -> None:
        for token in (lambda key="key": key, lambda refresh="key": refresh, iter(["key"]).__next__, "key".format):
            self.client(answer(), token=token).view("orders").get(1)
        self.assertEqual(self.sent("Authorization"), ["Bearer key"] * 4)

    def test_waits_for_a_late_cache(self) -> None:
        script = Stream(FIRST, EXPIRED), Stream(EXPIRED), problem(401), Stream(FIRST), problem(404)
        api = self.client(*script, token=lambda: jwt(exp=len(self.sleeps) // 3))
        self.assertEqual(self.collect(api, lanternist.NotFoundError), [A1, {}, A1, {}])
        api = self.client(Stream(FIRST, EXPIRED), *[problem(401)] * 8, token=lambda: jwt(exp=0))
        self.assertEqual(self.collect(api, lanternist.UnauthorizedError), [A1, {}])

    def test_survives_a_token_function_that_raises(self) -> None:
        def token() -> str:
            if len(self.sleeps) in (1, 2):
                raise OSError("the provider is down")
            return jwt(exp=len(self.sleeps))

        api = self.client(Stream(FIRST, EXPIRED), Stream(FIRST), problem(404), token=token)
        self.assertEqual(self.collect(api, lanternist.NotFoundError), [A1, {}, A1, {}])
        self.sleeps.clear()
        self.assertEqual(
            self.collect(self.client(Stream(FIRST, EXPIRED), token=token), OSError, reconnects=0), [A1, {}]
        )
        self.assertEqual(self.collect(api, OSError), [])  # before the first result

    def test_a_window_keeps_the_order_of_the_daemon(self) -> None:
        stream = Stream(
            event("start", ids=["c", "a"]) + put("a", 1) + put("c", 1) + current(1),
            put("c", 2) + current(2),
            event("remove", id="a") + put("d", 1) + event("order", ids=["d", "c"]) + current(3),
            event("order", ids=["c", "d"]) + current(4),
            put("x", 1) + event("start", ids=["d", "c"]) + current(5),
            event("start", ids=[]) + current(6),
        )
        with self.client(stream).view("orders").live(sort=["-n", "id"], limit=2) as live:
            self.assertEqual(["".join(next(live)) for _ in range(6)], ["ca", "ca", "dc", "cd", "dc", ""])
        self.assertEqual(dict(self.requests[0].url.params), {"sort": "-n,id", "limit": "2"})

    def test_refuses_a_wrong_window(self) -> None:
        live = self.client().view("orders").live
        self.assertRaisesRegex(TypeError, "needs sort", live, limit=5)
        self.assertRaisesRegex(TypeError, "beside id", live, id=1, sort="n")
        self.assertRaisesRegex(ValueError, "whole number", live, sort="n", limit=0)
        self.assertRaisesRegex(ValueError, "use filter", live, lookup={"sort": 1}, sort="n")

    def test_follows_another_user(self) -> None:
        claims = {"sub": "ann", "org": 1}
        second = event("start", ids=["b"]) + put("b", 1) + current(3)
        for rest in (put("a", 2) + current(2), current(2), b""):
            claims["org"] = 1
            api = self.client(Stream(FIRST, rest), Stream(second), token=lambda: jwt(**claims))
            with api.view("orders").live(filter={}) as live:
                self.assertEqual(next(live), A1)
                claims["org"] = 2
                self.assertEqual([next(live), next(live)], [{}, {"b": {"n": 1}}])
            self.assertIsNone(self.sent("Last-Event-ID")[-1])

    def test_keeps_the_connection_of_the_same_user(self) -> None:
        serials = iter(range(100))
        api = self.client(Stream(FIRST, put("a", 2), current(2)), token=lambda: jwt(sub="ann", serial=next(serials)))
        with api.view("orders").live(filter={}) as live:
            self.assertEqual([next(live), next(live)], [A1, {"a": {"n": 2}}])

    def test_reflects_the_tokens_and_survives_a_failover(self) -> None:
        api = self.client(answer(), problem(504), problem(410, wanted="0/10@7-1"), Stream(FIRST))
        api.wrote("xid:9")
        self.assertEqual(next(api.view("orders").live(id="a")), A1)
        self.assertEqual(self.sent_tokens(), ["xid:9", "0/10@7-1", "0/10@7-1", None])

    def test_refuses_another_kind_of_answer(self) -> None:
        self.collect(self.client(answer(b"<html>")), lanternist.ProtocolError)

    def test_closes_its_connection(self) -> None:
        streams = [Stream(FIRST, current(2)) for _ in range(3)]
        orders = self.client(*streams[:2]).view("orders")
        with orders.live(id="a") as live:
            next(live)
        self.assertEqual(list(live), [])
        for _ in orders.live(id="a"):
            break

        async def follow() -> None:
            async with self.async_client(streams[2]).view("orders").live(lookup={"n": 1}) as live:
                self.assertEqual(await anext(live), A1)
            self.assertTrue(streams[2].closed)

        asyncio.run(follow())
        self.assertEqual([stream.closed for stream in streams], [True] * 3)


class Paused(Stream):
    """Sends the first result, and a change after resumed is set."""

    def __init__(self) -> None:
        super().__init__()
        self.waiting, self.resumed, self.sent = asyncio.Event(), asyncio.Event(), asyncio.Event()

    async def __aiter__(self) -> AsyncIterator[bytes]:
        yield FIRST
        self.waiting.set()
        await self.resumed.wait()
        self.sent.set()
        yield put("a", 2) + current(2)


class TimeoutTest(Scripted, unittest.IsolatedAsyncioTestCase):
    async def time_out(self, live: lanternist.AsyncLive[Any], stream: Paused) -> None:
        self.assertEqual(await anext(live), A1)
        waiting = asyncio.ensure_future(anext(live))
        await asyncio.wait_for(stream.waiting.wait(), 60)
        with self.assertRaises(asyncio.TimeoutError):
            await asyncio.wait_for(waiting, 0)

    async def test_a_block_keeps_the_connection(self) -> None:
        async with self.async_client(stream := Paused()).view("orders").live(id="a") as live:
            await self.time_out(live, stream)
            stream.resumed.set()
            self.assertEqual(await anext(live), {"a": {"n": 2}})

    async def test_the_end_of_the_block_closes_it(self) -> None:
        async with self.async_client(stream := Paused()).view("orders").live(id="a") as live:
            await self.time_out(live, stream)
        self.assertEqual((stream.closed, [result async for result in live]), (True, []))

    async def test_resumes_without_a_block(self) -> None:
        second = Stream(event("start", ids=["a"]), put("a", 2), current(2))
        live = self.async_client(stream := Paused(), second).view("orders").live(id="a")
        await self.time_out(live, stream)
        self.assertEqual((await anext(live), self.sent("Last-Event-ID")), ({"a": {"n": 2}}, [None, "1.hash"]))
        await live.aclose()

    async def test_drops_a_waiting_result_of_the_former_user(self) -> None:
        key = "ann"
        api = self.async_client(stream := Paused(), Stream(FIRST), token=lambda: key)
        async with api.view("orders").live(id="a") as live:
            await self.time_out(live, stream)
            stream.resumed.set()
            await asyncio.wait_for(stream.sent.wait(), 60)
            key = "bob"
            self.assertEqual([await anext(live), await anext(live), stream.closed], [{}, A1, True])


class SocketTest(unittest.TestCase):
    """A server on loopback that sends one batch, and then nothing."""

    def setUp(self) -> None:
        listener = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(listener.close)
        self.url = f"http://127.0.0.1:{listener.getsockname()[1]}"
        self.disconnected = threading.Event()
        threading.Thread(target=self.serve, args=[listener], daemon=True).start()

    def serve(self, listener: socket.socket) -> None:
        with listener.accept()[0] as connection:
            connection.recv(65536)
            connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n" + FIRST)
            while connection.recv(65536):
                pass
        self.disconnected.set()

    def tearDown(self) -> None:
        self.assertTrue(self.disconnected.wait(60))

    def test_notices_silence(self) -> None:
        with lanternist.Lanternist(self.url) as api, self.assertRaisesRegex(lanternist.NetworkError, "ReadTimeout"):
            list(api.view("orders").live(id="a", silence=0.05, reconnects=0))

    def test_another_thread_ends_the_wait(self) -> None:
        with lanternist.Lanternist(self.url) as api, ThreadPoolExecutor(1) as pool:
            live = api.view("orders").live(id="a", silence=120)
            self.assertEqual(next(live), A1)
            rest = pool.submit(list, live)
            threading.Timer(0.05, live.close).start()  # the result is the same if the other thread is not waiting yet
            self.assertEqual(rest.result(60), [])

    def test_cancelling_a_task_closes_the_connection(self) -> None:
        async def follow() -> None:
            async with lanternist.AsyncLanternist(self.url) as api:
                live = api.view("orders").live(id="a")
                self.assertEqual(await anext(live), A1)
                with self.assertRaises(asyncio.TimeoutError):
                    await asyncio.wait_for(anext(live), 0.01)
                self.assertTrue(await asyncio.to_thread(self.disconnected.wait, 60))

        asyncio.run(follow())
