import asyncio
import inspect
import math
import pickle
from datetime import date
from decimal import Decimal
from typing import Any

import httpx
from fake import URL, Scripted, answer, problem

import lanternist
from lanternist import AsyncLanternist, AsyncView, Lanternist, View, ViewSpec


class OutdatedTest(Scripted):
    def test_read_reports_the_header(self) -> None:
        found, missing = answer({"n": 1}, Lanternist_Outdated="true"), answer(status=404, Lanternist_Outdated="true")
        orders = self.client(answer({"n": 1}), found, missing).view("orders")
        self.assertEqual(orders.read(1), {"document": {"n": 1}, "outdated": False})
        self.assertEqual(orders.read(1), {"document": {"n": 1}, "outdated": True})
        self.assertEqual(orders.read("search"), {"document": None, "outdated": True})
        url = self.requests[-1].url
        self.assertEqual((url.path, url.params["document_id"]), ("/prefix/v1/views/orders/-", "search"))


class RetryTest(Scripted):
    def test_fetches_a_credential_once_after_401(self) -> None:
        orders = self.client(problem(401), answer(), problem(401), problem(401), token=iter("abcd").__next__).view("o")
        orders.get(1)
        self.assertRaises(lanternist.UnauthorizedError, orders.get, 1)
        self.assertEqual(self.sent("Authorization"), [f"Bearer {c}" for c in "abcd"])

    def test_does_not_repeat_a_refused_credential(self) -> None:
        self.assertRaises(lanternist.UnauthorizedError, self.client(problem(401)).view("orders").get, 1)

    def test_an_error_does_not_show_the_credential(self) -> None:
        with self.assertRaises(ValueError) as caught:
            self.client(token="secret\nmore").view("orders").get(1)
        self.assertNotIn("secret", str(caught.exception))

    def test_ignores_the_credential_of_a_shared_pool(self) -> None:
        self.script += [answer()]
        http = httpx.Client(transport=httpx.MockTransport(self.handle), headers={"Authorization": "x"}, auth=("a", "b"))
        with Lanternist(URL, http=http) as api:
            api.view("orders").get(1)
        self.assertEqual((self.sent("Authorization"), http.is_closed), ([None], False))

    def test_honours_retry_after_within_the_bound(self) -> None:
        api = self.client(problem(429, "2"), problem(503, "Thu, 01 Jan 2015 00:00:00 GMT"), problem(429, "3"))
        with self.assertRaises(lanternist.RateLimitedError) as caught:
            api.view("orders").get(1)
        self.assertEqual((self.sleeps, caught.exception.retry_after), ([2, 0.1], 3))

    def test_does_not_retry_without_a_usable_retry_after(self) -> None:
        for header in (None, "soon", "-1", "9" * 400):
            self.assertRaises(lanternist.UnavailableError, self.client(problem(503, header)).view("orders").get, 1)

    def test_repeats_after_one_broken_connection(self) -> None:
        broken = httpx.RemoteProtocolError("closed")
        orders = self.client(broken, answer(), broken, broken, httpx.ReadTimeout("")).view("orders")
        orders.get(1)
        self.assertRaisesRegex(lanternist.NetworkError, "closed", orders.get, 1)
        self.assertRaisesRegex(lanternist.NetworkError, "ReadTimeout$", orders.get, 1)

    def test_the_timeout_outlasts_the_wait(self) -> None:
        api = self.client(answer(), answer(), timeout=11)
        api.wrote("0/1")
        api.view("orders").get(1)
        api.view("orders", wait=29.5).get(1)
        self.assertEqual([r.extensions["timeout"]["read"] for r in self.requests], [13, 40.5])
        self.assertEqual([r.url.params.get("wait") for r in self.requests], [None, "29500ms"])


class AnswerTest(Scripted):
    def test_ids_stay_ids(self) -> None:
        orders = self.client().view("orders")
        for id in ("", ".", "..", "/", "a/b", "search", "sync"):
            self.script += [answer({"n": 1})]
            self.assertEqual(orders.get(id), {"n": 1})
            self.assertEqual(self.requests[-1].url.params["document_id"], id)
        self.script += [answer(), answer({"changes": []})]
        orders.get("?#% é")
        self.assertEqual(self.requests[-1].url.raw_path.split(b"?")[0], b"/prefix/v1/views/orders/%3F%23%25%20%C3%A9")
        self.client().view("orders").history("..")
        self.assertEqual(self.requests[-1].url.raw_path.split(b"?")[0], b"/prefix/v1/views/orders/%2E%2E/history")
        self.script.append(answer({"changes": []}))
        self.client().view("orders").history("")
        self.assertEqual(self.requests[-1].url.path, "/prefix/v1/views/orders/-/history")
        self.assertEqual(self.requests[-1].url.params["document_id"], "")

    def test_a_missing_document_differs_from_a_missing_view(self) -> None:
        orders = self.client(answer(status=404), problem(404)).view("orders")
        self.assertIsNone(orders.get(1))
        self.assertRaises(lanternist.NotFoundError, orders.get, 1)

    def test_numbers_are_exact_and_have_their_declared_types(self) -> None:
        spec: ViewSpec = ViewSpec("orders", {"d": Decimal, "f": float, "o": {"d": Decimal}, "absent": Decimal})
        text = b'{"d":[570,0.10,"NaN",null,["1.5"],"x"],"f":[2,0.1,"-Infinity","(NaN,1)"],"o":[{"d":1}],"j":1e400,"n":1'
        got = self.client(answer(text + b"0" * 5000 + b"}")).view(spec).get(1) or {}
        self.assertEqual(got.pop("n"), 10**5000)
        want = {
            "d": [Decimal(570), Decimal("0.10"), Decimal("NaN"), None, [Decimal("1.5")], "x"],
            "f": [2.0, 0.1, -math.inf, "(NaN,1)"],
            "o": [{"d": Decimal(1)}],
            "j": Decimal("1e400"),
        }
        self.assertEqual(repr(got), repr(want))

    def test_answers_of_other_servers(self) -> None:
        for body in (b"<html>", b"[]", b"{}", b"\xff", b"[" * 100_000):
            self.assertRaises(lanternist.ProtocolError, self.client(answer(body)).view("orders").search)
        for status in (302, 502):
            with self.assertRaises(lanternist.ProblemError) as caught:
                self.client(answer(b"<p>" * 999, status=status, Location="/elsewhere")).view("orders").search()
            self.assertLess(len(str(caught.exception)), 300)

    def test_an_error_has_the_code_of_its_problem(self) -> None:
        self.script += [problem(404, code="view_not_found"), problem(404), problem(404, code=7)]
        for code in ("view_not_found", None, None):
            with self.assertRaises(lanternist.NotFoundError) as caught:
                self.client().view("orders").get(1)
            self.assertEqual(caught.exception.code, code)

    def test_errors_can_be_pickled(self) -> None:
        error = pickle.loads(pickle.dumps(lanternist.StaleError(504, "late", reached="0/1")))
        self.assertEqual((type(error), str(error), error.reached), (lanternist.StaleError, "late (504)", "0/1"))

    def test_wrong_arguments_send_nothing(self) -> None:
        for url in ("", "localhost:8080", "ftp://a", "http://", "http://u:p@a", "http://a?b", "http://a:x"):
            self.assertRaisesRegex(ValueError, "url", Lanternist, url)
        for name, seconds in (("wait", -1), ("timeout", 0), ("retry_for", math.inf), ("wait", math.nan)):
            self.assertRaisesRegex(ValueError, name, self.client, **{name: seconds})
        orders: Any = self.client().view("orders")
        self.assertRaises(TypeError, orders.get, None)
        self.assertRaises(TypeError, orders.sync, "12")
        self.assertRaises(TypeError, orders.search, filters={})
        self.assertRaises(TypeError, orders.live, id=1, filter={})
        self.assertRaises(TypeError, orders.live)
        self.assertRaises(ValueError, orders.live, id="")
        self.assertRaises(ValueError, orders.lookup, {})
        self.assertRaises(ValueError, orders.lookup, {"after": "0/0"})
        self.assertRaises(ValueError, orders.search, sort="a,b")
        self.assertRaises(ValueError, orders.search, q="x" * 70_000)
        self.assertRaises(ValueError, list, orders.search_all(size=0))


class SearchTest(Scripted):
    def test_parameters(self) -> None:
        orders = self.client(answer({"documents": [{"distance": 7}]}, None), answer()).view("orders")
        page = orders.search(
            text="red so",
            prefix=True,
            meaning=0.5,
            near=("place", 1e-7, -10),
            within=1500,
            sort="_distance",
            stats=["a", "b"],
            ranges={"a": [0, Decimal("0.10")], "at": [date(2026, 1, 5)]},
            ignore_own_filter="a",
            page=2,
        )
        self.assertEqual(repr(page["documents"]), "[{'distance': 7.0}]")
        orders.search(text="", within="5km", stats=[], ranges={}, in_=["a", "b.c"], boost="_none")
        sent = ["&".join(map("=".join, request.url.params.multi_items())) for request in self.requests]
        want = (
            "text=red so&prefix=true&meaning=0.5&near=place:0.0000001,-10&within=1500m&sort=_distance&stats=a,b"
            '&ranges="a":0,0.10&ranges="at":2026-01-05&ignore_own_filter=a&page=2'
        )
        self.assertEqual(sent, [want, "within=5km&in=a,b.c&boost=_none"])

    def test_pins_different_values_and_minutes(self) -> None:
        orders: Any = self.client(answer()).view("orders")
        period = {"path": "at", "period": "5minutes"}
        orders.search(pin=[7, "a,b"], only_matching="items", facets_by_value="a", distinct=["a", "b"], group_by=period)
        sent = "&".join(map("=".join, self.requests[0].url.params.multi_items()))
        want = 'pin=7&pin=a,b&only_matching=items&facets_by_value=a&distinct=a,b&group_by=5minutes("at")'
        self.assertEqual(sent, want)

    def test_wrong_options_send_nothing(self) -> None:
        orders: Any = self.client().view("orders")
        for ranges in ("a:1", {"a": "1"}, {"a": {1}}, {"a": [None]}):
            self.assertRaisesRegex(TypeError, "ranges", orders.search, ranges=ranges)
        for bounds in ((), ("1,5",)):
            self.assertRaisesRegex(ValueError, "ranges", orders.search, ranges={"a": bounds})
        for near in ("abc", (1, 2), ("place", 1, None)):
            self.assertRaisesRegex(TypeError, "near", orders.search, near=near)
        self.assertRaisesRegex(TypeError, "page", list, orders.search_all(page=2))

    def test_sends_vectors_only_with_a_token(self) -> None:
        orders = self.client(answer(), answer({"documents": [], "cursor": "c"}), answer()).view("orders")
        orders.search(text="a", meaning=1, vectors="wait")
        list(orders.search_all(text="a", meaning=1, vectors="wait"))
        self.assertEqual(self.sent_tokens(), [None, "0/10@7-1", None])
        self.assertEqual([request.url.params.get("vectors") for request in self.requests], [None, "wait", None])


class AsyncTest(Scripted):
    def test_has_the_parameters_of_the_blocking_client(self) -> None:
        def methods(cls: type) -> dict[str, list[tuple[str, Any]]]:
            return {
                name.replace("aclose", "close"): [(p.name, p.default) for p in inspect.signature(f).parameters.values()]
                for name, f in inspect.getmembers(cls, inspect.isfunction)
                if not name.startswith("_") or (name == "__init__" and "Lanternist" in cls.__name__)
            }

        self.assertEqual(methods(View), methods(AsyncView))
        self.assertEqual(methods(Lanternist), methods(AsyncLanternist))

    def test_awaits_the_credential(self) -> None:
        credentials = iter("ab")

        async def credential() -> str:
            await asyncio.sleep(0)
            return next(credentials)

        api = self.async_client(problem(401), problem(429, "1"), answer({"id": 1}), token=credential)
        self.assertEqual(asyncio.run(api.view("orders").get(1)), {"id": 1})
        self.assertEqual((self.sent("Authorization"), self.sleeps), (["Bearer a", "Bearer b", "Bearer b"], [1]))
        blocking = self.client(token=credential)  # type: ignore[arg-type]
        self.assertRaisesRegex(TypeError, "AsyncLanternist", blocking.view("orders").get, 1)

    def test_the_blocking_client_works_inside_an_event_loop(self) -> None:
        async def read() -> list[object]:
            return list(self.client(answer({"documents": [{"id": "1"}]})).view("orders").lookup_all({"a": 1}))

        self.assertEqual(asyncio.run(read()), [{"id": "1"}])
