import asyncio
import base64
import json
import socket
import threading
import unittest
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
        expired = event("problem", status=401, detail="expired")
        api = self.client(
            Stream(FIRST, expired),
            Stream(current(2), expired),
            Stream(expired),
            token=lambda: jwt(exp=len(self.requests)),
        )
        self.assertEqual(self.collect(api, lanternist.UnauthorizedError), [A1, {}])
        self.assertEqual(self.sent("Authorization"), [f"Bearer {jwt(exp=n)}" for n in range(3)])
        api = self.client(Stream(FIRST, expired), problem(401))
        self.assertEqual(self.collect(api, lanternist.UnauthorizedError), [A1, {}])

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
