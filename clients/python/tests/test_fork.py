"""Forked workers that inherit a used client, against a server on loopback."""

import asyncio
import gc
import json
import multiprocessing
import os
import queue
import threading
import unittest
import warnings
from collections.abc import Callable
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from unittest import mock

import httpx
from test_live import A1, FIRST, current, put

from lanternist import AsyncLanternist, Lanternist

WORKERS, REQUESTS = 4, 250
LIMITS = httpx.Limits(keepalive_expiry=None)  # the connection of the parent outlasts slow workers


class Handler(BaseHTTPRequestHandler):
    """Answers a read with its credential and the client's port. A live query gets FIRST, and then Server.batches."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Server

    def do_GET(self) -> None:
        self.send_response(200)
        if self.path.startswith("/v1/live/"):
            batches: queue.Queue[bytes] = queue.Queue()
            self.server.streams.append(batches)
            self.send_header("Content-Type", "text/event-stream")
            self.end_headers()
            self.wfile.write(FIRST)
            self.wfile.write(batches.get())
            return
        user = self.headers["Authorization"].removeprefix("Bearer ")
        body = json.dumps({"user": user, "port": self.client_address[1], "shop": self.headers["Shop"]}).encode()
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: Any) -> None:
        pass


class Server(ThreadingHTTPServer):
    streams: list[queue.Queue[bytes]]


class Wrapper(httpx.BaseTransport):
    def __init__(self) -> None:
        self.inner = httpx.HTTPTransport(limits=LIMITS)

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        return self.inner.handle_request(request)

    def close(self) -> None:
        self.inner.close()


class Opaque(httpx.BaseTransport):
    def __init__(self) -> None:
        self.hidden = [httpx.HTTPTransport(limits=LIMITS)]

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        return self.hidden[0].handle_request(request)

    def close(self) -> None:
        self.hidden[0].close()


def read(api: Lanternist, user: str = "parent") -> Any:
    return api.session(user).view("orders").get("a")


class ForkTest(unittest.TestCase):
    def setUp(self) -> None:
        self.stack = ExitStack()
        self.addCleanup(self.stack.close)
        self.stack.enter_context(warnings.catch_warnings())
        warnings.filterwarnings("ignore", ".*fork", DeprecationWarning)  # the server has threads
        self.stack.enter_context(mock.patch("lanternist._clients._LIMITS", LIMITS))
        self.server = self.stack.enter_context(Server(("127.0.0.1", 0), Handler))
        self.server.streams = []
        threading.Thread(target=self.server.serve_forever, args=[0.01], daemon=True).start()
        self.stack.callback(self.server.shutdown)
        self.url = f"http://127.0.0.1:{self.server.server_port}"

    def fork(self, work: Callable[[], object], workers: int = 1) -> None:
        children = [multiprocessing.get_context("fork").Process(target=work) for _ in range(workers)]
        for child in children:
            child.start()
            self.addCleanup(child.kill)
        for child in children:
            child.join(60)
            self.assertEqual(child.exitcode, 0)

    def check_answers(self, get: Callable[[str], Any], parent: Any) -> None:
        for n in range(REQUESTS):
            answer = get(user := f"{os.getpid()}-{n}")
            self.assertEqual((answer["user"], answer["shop"]), (user, parent["shop"]))
            self.assertNotEqual(answer["port"], parent["port"])

    def check_workers(self, api: Lanternist) -> None:
        parent = read(api)

        def work() -> None:
            with api:
                self.check_answers(lambda user: read(api, user), parent)
                own = read(api)
                self.fork(lambda: self.assertNotIn(read(api)["port"], (own["port"], parent["port"])))
            gc.collect()

        self.fork(work, WORKERS)
        self.assertEqual(read(api), parent)  # on the same connection

    def test_workers_get_their_own_answers(self) -> None:
        with Lanternist(self.url) as api:
            self.check_workers(api)

    def test_a_pool_of_the_application_keeps_its_settings(self) -> None:
        for options in ({}, {"transport": Wrapper()}, {"mounts": {"http://": Wrapper()}}):
            with self.subTest(options), httpx.Client(headers={"Shop": "north"}, limits=LIMITS, **options) as http:
                self.check_workers(Lanternist(self.url, http=http))

    def test_a_new_client_on_an_inherited_pool(self) -> None:
        with httpx.Client() as http:
            parent = read(Lanternist(self.url, http=http))
            self.fork(lambda: self.assertNotEqual(read(Lanternist(self.url, http=http))["port"], parent["port"]))

    def test_refuses_an_unknown_transport_once_it_is_used(self) -> None:
        with httpx.Client(transport=Opaque()) as http:
            api = Lanternist(self.url, http=http)
            self.fork(lambda: read(api))
            read(api)
            self.fork(lambda: self.assertRaisesRegex(RuntimeError, "Opaque .* after the fork", read, api))

    def test_async_workers_get_their_own_answers(self) -> None:
        loop = asyncio.new_event_loop()
        self.addCleanup(loop.close)
        api = AsyncLanternist(self.url, "parent")
        live = api.view("orders").live(id="a")
        self.assertEqual(loop.run_until_complete(anext(live)), A1)
        parent = loop.run_until_complete(api.view("orders").get("a"))

        def work() -> None:
            run = asyncio.new_event_loop().run_until_complete
            self.check_answers(lambda user: run(api.session(user).view("orders").get("a")), parent)
            self.assertEqual(run(anext(live)), A1)
            run(live.aclose())
            run(api.aclose())
            gc.collect()

        self.fork(work, WORKERS)
        self.assertEqual(loop.run_until_complete(api.view("orders").get("a")), parent)
        self.server.streams[0].put(put("a", 2) + current(2))
        self.assertEqual(loop.run_until_complete(anext(live)), {"a": {"n": 2}})
        for end in (live.aclose(), api.aclose(), loop.shutdown_asyncgens()):
            loop.run_until_complete(end)

    def test_the_live_query_of_the_parent_continues(self) -> None:
        with Lanternist(self.url) as api, api.view("orders").live(id="a", reconnects=0) as live:
            self.assertEqual(next(live), A1)
            self.fork(live.close)
            self.fork(lambda: self.assertEqual(next(live), A1))
            self.server.streams[0].put(put("a", 2) + current(2))
            self.assertEqual(next(live), {"a": {"n": 2}})

    def test_a_child_waits_for_no_lock_of_its_parent(self) -> None:
        with httpx.Client() as http:
            api = Lanternist(self.url, "parent", http=http)
            api.wrote("0/10")
            view = api.view("orders")
            live = view.live(id="a")
            self.assertEqual(next(live), A1)

            def work() -> None:
                self.assertEqual((api.position, next(live)), ("0/10", A1))
                self.assertIsNotNone(view.get("a"))
                live.close()

            transport: Any = http._transport
            with live, transport._pool._optional_thread_lock, api._caller.tokens._lock.get(), live._running.get():
                self.fork(work)
