"""Tests the installed client against the daemon. The orders of customers 1, 2 and 4 never change."""

import asyncio
import os
import re
import unittest
from collections.abc import Callable, Iterator
from datetime import UTC, datetime
from decimal import Decimal

import all_views
import httpx
from support import URL, backend, conforms, login, write
from views import ORDERS, Orders, OrdersFilter

import lanternist
from lanternist import AsyncLanternist, Lanternist

ODD_TEXT = 'say "hi", a\\b * \u2028 \x85 \n 😀'


def ids(page: lanternist.Page[Orders] | lanternist.SearchPage[Orders]) -> list[str]:
    return [entry["id"] for entry in page["documents"]]


class DaemonTest(unittest.TestCase):
    def setUp(self) -> None:
        self.api = Lanternist(URL, os.environ["LANTERNIST_JWT_1"], wait=30)
        self.addCleanup(self.api.close)
        self.orders = self.api.view(ORDERS)
        self.writer = self.api.session(login(3))
        self.writer.wrote(write("DELETE FROM orders WHERE customer_id = 3"))

    def test_values_are_exact(self) -> None:
        order = self.orders.get(1)
        assert order is not None
        self.assertEqual((str(order["total"]), order["serial"]), ("12345678901234567890.10", 2**53 + 1))
        self.assertEqual(order["extra"], {"big": 2**53 + 1, "price": Decimal("0.10"), "list": [1, None, "a"]})
        self.assertEqual(order["customer"], {"name": "North Cafe"})
        self.assertEqual(order["placed_at"], datetime(2026, 1, 5, 10, 30, tzinfo=UTC))

    def test_values_have_the_generated_types(self) -> None:
        page = self.orders.lookup({"customer_id": 1}, limit=2)
        self.assertTrue(conforms(page, lanternist.Page[Orders]), page)
        self.assertFalse(conforms(page, lanternist.Page[all_views.Orders]))
        synced = self.orders.sync([4, 2, 3])
        self.assertTrue(conforms(synced, lanternist.Synced[Orders]), synced)
        self.assertEqual(synced["missing"], ["2"])
        found = self.orders.search(q="lamp", facets=["status", "total"], highlight=True)
        self.assertTrue(conforms(found, lanternist.SearchPage[Orders]), found)
        whole = self.api.session(os.environ["LANTERNIST_TOKEN"]).view(all_views.ORDERS).search(size=100)
        self.assertTrue(conforms(whole, lanternist.SearchPage[all_views.Orders]), whole)

    def test_customers_are_apart(self) -> None:
        other = self.api.session(os.environ["LANTERNIST_JWT_2"]).view(ORDERS)
        self.assertEqual((self.orders.get(2), other.get(1), ids(other.search())), (None, None, ["2"]))
        self.assertRaises(lanternist.NotFoundError, self.api.view("customers").get, 1)
        self.assertRaisesRegex(lanternist.InvalidError, "margin", self.api.view("orders").search, filter={"margin": 1})

    def test_odd_ids(self) -> None:
        orders = self.api.session(login(4)).view(ORDERS)
        hits = list(orders.search_all(sort="id", size=8))
        self.assertEqual(len(hits), 21)
        for hit in hits:
            with self.subTest(hit["id"]):
                self.assertEqual(orders.get(hit["id"]), hit["document"])
                self.assertIsNone(self.orders.get(hit["id"]))
                if hit["id"] not in ("", "/"):  # no URL has these as a segment
                    self.assertEqual(orders.history(hit["id"])["id"], hit["id"])
                    self.assertEqual(next(orders.live(id=hit["id"], reconnects=0)), {hit["id"]: hit["document"]})

    def test_filters(self) -> None:
        cases: list[tuple[OrdersFilter, list[str]]] = [
            ({"note": ODD_TEXT}, ["3"]),
            ({"note": {"prefix": 'say "'}}, ["3"]),
            ({"status": 'paid" "id":"3'}, []),
            ({"status": "paid,placed"}, []),
            ({"status": {"paid", "placed"}, "gift": False}, ["1", "3"]),
            ({"status": []}, []),
            ({"status": {"not": "paid"}}, ["3", "4"]),
            ({"serial": 2**53 + 1}, ["1"]),
            ({"serial": 2**53}, []),
            ({"total": {"gt": 1.5, "lte": Decimal("310.00")}}, ["3"]),
            ({"note": {"exists": False}}, ["4"]),
            ({"items.sku": "BULB"}, ["1"]),
            ({"placed_at": datetime(2026, 1, 5, 10, 30, tzinfo=UTC)}, ["1", "3", "4"]),
            ({"or": [{"status": "paid"}, {"note": {"exists": False}}, {"note": ") | (id:*"}]}, ["1", "4"]),
            ({"nor": [{"status": "paid"}, {"or": [{"serial": 4}, {"status": []}]}]}, ["3"]),
            ({}, ["1", "3", "4"]),
        ]
        for conditions, want in cases:
            with self.subTest(conditions):
                self.assertEqual(ids(self.orders.search(filter=conditions, sort="id")), want)
                self.assertEqual(list(next(self.orders.live(filter=conditions, reconnects=0))), want)

    def test_search_of_a_shop(self) -> None:
        products = self.api.session(os.environ["LANTERNIST_TOKEN"]).view(all_views.PRODUCTS)
        found = products.search(text="lether couch", highlight=True)
        self.assertEqual((found["matched"], found["total"]), ("all", 1))
        self.assertEqual(found["documents"][0]["highlight"], {"name": ["<em>Leather</em> <em>sofa</em>"]})
        self.assertEqual(found["corrected"], "leather couch")
        hits = products.search_all(text="oakline", in_="brand", boost="price")
        self.assertEqual([hit["id"] for hit in hits], ["3", "1"])
        self.assertEqual(products.search(text="oakline", in_=["name"], boost="_none")["total"], 0)
        related: list[all_views.ProductsFilter] = [
            {"siblings": {"some": {"id": 1, "name": "Leather sofa"}}},
            {"siblings": {"not": {"some": {"id": 3, "name": "Leather sofa"}}}},
        ]
        self.assertEqual([hit["id"] for hit in products.search_all(filter=related, sort="id")], ["1", "3"])
        parts = products.search_all(filter={"name": {"contains": "N SOF", "not": {"contains": '%, "'}}})
        self.assertEqual([hit["id"] for hit in parts], ["2"])
        self.assertEqual(products.search(text="sofa table")["matched"], "some")
        self.assertEqual([hit["id"] for hit in products.search_all(text="cafe ta", prefix=True)], ["3"])
        found = products.search(
            filter={"brand": "Oakline"},
            facets="brand",
            stats="price",
            ranges={"price": [1000], "added": [datetime(2026, 1, 1, tzinfo=UTC)]},
            ignore_own_filter="brand",
            sort="id",
            size=1,
            page=2,
        )
        self.assertTrue(conforms(found, lanternist.SearchPage[all_views.Products]), found)
        self.assertEqual([hit["id"] for hit in found["documents"]], ["3"])
        self.assertEqual([bucket["count"] for bucket in found["facets"][0]["values"]], [2, 2])
        self.assertEqual((found["stats"][0]["min"], found["stats"][0]["max"]), (900, 1e18))
        self.assertEqual(found["ranges"][0]["ranges"], [{"to": "1000", "count": 1}, {"from": "1000", "count": 1}])
        self.assertEqual([one["count"] for one in found["ranges"][1]["ranges"]], [1, 1])
        hits = products.search_all(near=("place", 59.92, 10.75), within=5000, sort="_distance", size=1)
        self.assertEqual([(hit["id"], round(hit["distance"])) for hit in hits], [("2", 0), ("1", 1112)])

    def test_groups(self) -> None:
        products = self.api.session(os.environ["LANTERNIST_TOKEN"]).view(all_views.PRODUCTS)
        best = products.search(group_by="brand", group_sort=("-sum", "price"), group_size=1, size=0)
        self.assertTrue(conforms(best, lanternist.SearchPage[all_views.Products]), best)
        sums = [(group["key"], group["stats"][0]["sum"]) for group in best["groups"]]
        self.assertEqual((sums, best["more_groups"]), ([({"brand": "Oakline"}, Decimal(10**18 + 900))], True))
        years = products.search(group_by={"path": "added", "period": "year"}, size=0)
        self.assertEqual([group["key"]["added"] for group in years["groups"]], ["2025-01-01", "2026-01-01", None])
        day = self.orders.search(filter={"id": "1"}, group_by={"path": "placed_at", "period": "day", "zone": "UTC"})
        self.assertEqual(len(day["groups"]), 1)

    def test_selected_fields(self) -> None:
        orders = self.orders.select("id", "items.sku")
        want = {"id": "1", "items": [{"sku": "LAMP"}, {"sku": "BULB"}]}
        self.assertEqual(orders.get(1), want)
        self.assertEqual(orders.lookup({"customer_id": 1})["documents"][0]["document"], want)
        hits = orders.search_all(filter={"id": ["1", "3"]}, sort="id", size=1)
        self.assertEqual([hit["document"] for hit in hits], [want, {"id": "3", "items": []}])
        self.assertEqual(self.api.session(login(4)).view(ORDERS).select("id").get("a/b"), {"id": "a/b"})

    def test_pages_continue_after_a_write(self) -> None:
        hits, entries = self.orders.search_all(sort="-id", size=1), self.orders.lookup_all({"customer_id": 1}, limit=1)
        self.assertEqual((next(hits)["id"], next(entries)["id"]), ("4", "1"))
        self.api.wrote(write("INSERT INTO orders (id, customer_id) VALUES ('p', 3)"))
        self.assertEqual(([h["id"] for h in hits], [e["id"] for e in entries]), (["3", "1"], ["3", "4"]))

    def test_reads_its_own_writes(self) -> None:
        orders = self.writer.view(ORDERS)
        reads: list[Callable[[], Orders | None]] = [
            lambda: orders.get("w"),
            lambda: orders.lookup({"customer_id": 3, "status": "placed"})["documents"][0]["document"],
            lambda: orders.search()["documents"][0]["document"],
            lambda: orders.history("w", limit=1, documents=True)["changes"][0]["document"],
        ]
        write("INSERT INTO orders (id, customer_id) VALUES ('w', 3)")
        for n in range(1, 17):
            self.writer.wrote(write(f"UPDATE orders SET serial = {n} WHERE id = 'w'", ("position", "xid")[n % 2]))
            order = reads[n // 2 % 4]()
            self.assertEqual(order and order["serial"], n)
        history = orders.history("w", documents=True)
        self.assertTrue(conforms(history, lanternist.History[Orders]), history)

    def test_useless_tokens(self) -> None:
        self.api.wrote(write("DELETE FROM orders", "aborted"), "FFFF/0@1-1")
        with self.assertLogs("lanternist", "INFO") as logs:
            self.assertIsNotNone(self.orders.get(1))
        self.assertEqual((len(logs.records), len(self.api.tokens)), (2, 1))
        self.api.wrote("xid:4000000000")
        self.assertRaises(lanternist.InvalidError, self.orders.get, 1)
        self.api.wrote("FFFF/0")
        self.assertRaises(lanternist.StaleError, self.api.view(ORDERS, wait=0.05).get, 1)
        self.assertEqual(self.api.tokens[-1], "FFFF/0")

    def test_renews_an_expired_jwt(self) -> None:
        expired = login(1, -3600)
        self.assertRaises(lanternist.UnauthorizedError, self.api.session(expired).view(ORDERS).get, 1)
        self.assertIsNotNone(self.api.session(iter([expired, login(1)]).__next__).view(ORDERS).get(1))

    def test_live(self) -> None:
        self.writer.wrote(write("INSERT INTO orders (id, customer_id) VALUES ('a', 3)", "xid"))
        with self.writer.view(ORDERS).live(filter={"status": "placed"}, reconnects=0) as live:
            self.assertEqual(list(next(live)), ["a"])
            write("INSERT INTO orders (id, customer_id, note) SELECT 'b', 3, note FROM orders WHERE id = '3'")
            result = next(live)
            self.assertEqual((list(result), result["b"]["note"]), (["a", "b"], ODD_TEXT))
            self.assertTrue(conforms(result, dict[str, Orders]), result)
            write("UPDATE orders SET status = 'paid' WHERE id = 'a'")
            self.assertEqual(list(next(live)), ["b"])

    def test_live_window(self) -> None:
        insert = "INSERT INTO orders (id, customer_id, serial) VALUES ('a', 3, 1), ('b', 3, 2), ('c', 3, 3)"
        self.writer.wrote(write(insert))
        with self.writer.view(ORDERS).live(sort="-serial", limit=2, reconnects=0) as live:
            self.assertEqual(list(next(live)), ["c", "b"])
            write("DELETE FROM orders WHERE id = 'c'")
            self.assertEqual(list(next(live)), ["b", "a"])
            write("UPDATE orders SET serial = 9 WHERE id = 'a'")
            self.assertEqual(list(next(live)), ["a", "b"])

    def test_live_resumes(self) -> None:
        class Breaking(httpx.SyncByteStream):
            """Ends after the first batch. It drops retry:, which would delay the test for up to 10 seconds."""

            def __init__(self, response: httpx.Response) -> None:
                self.source = response.stream

            def __iter__(self) -> Iterator[bytes]:
                assert isinstance(self.source, httpx.SyncByteStream)
                text = b""
                for chunk in self.source:
                    if re.search(rb"event: current\n(.+\n)*\n", text := text + chunk):
                        break
                self.source.close()
                batches.append(text)
                yield text.replace(b"retry:", b":")

        def break_streams(response: httpx.Response) -> None:
            response.stream = Breaking(response)

        batches: list[bytes] = []
        write("INSERT INTO orders VALUES ('a', 3)")
        self.writer.wrote(write("INSERT INTO orders VALUES ('b', 3)"))
        self.writer.view(ORDERS).sync()
        self.writer.wrote(write("UPDATE orders SET gift = true WHERE id = 'b'"))
        with httpx.Client(event_hooks={"response": [break_streams]}) as http:
            api = Lanternist(URL, login(3), wait=30, http=http)
            api.wrote(*self.writer.tokens)
            with api.view(ORDERS).live(lookup={"customer_id": 3}) as live:
                self.assertEqual(list(next(live)), ["a", "b"])
                api.wrote(write("UPDATE orders SET id = 'c' WHERE id = 'b'"))
                self.assertEqual(list(next(live)), ["a", "c"])
        self.assertEqual([b'"id":"a"' in batch for batch in batches], [True, False])

    def test_live_ends_with_access(self) -> None:
        session = self.api.session(login(5))
        session.wrote(write("INSERT INTO customers VALUES (5, '', ''); INSERT INTO orders VALUES ('r', 5)"))
        live = session.view(ORDERS).live(id="r")
        self.assertEqual(list(next(live)), ["r"])
        backend("/revoke", customer=5)
        self.assertEqual(next(live), {})
        self.assertRaises((lanternist.NotFoundError, lanternist.ForbiddenError), next, live)

    def test_asyncio(self) -> None:
        async def credential() -> str:
            return await asyncio.to_thread(login, 3)

        async def place(api: AsyncLanternist, id: str, token: str) -> None:
            api.wrote(await asyncio.to_thread(write, f"INSERT INTO orders VALUES ('{id}', 3)", token))
            self.assertTrue(conforms(await api.view(ORDERS).get(id), Orders))

        async def main() -> None:
            async with AsyncLanternist(URL, credential, wait=30) as api:
                api.wrote(*self.writer.tokens)
                orders, want = api.view(ORDERS), ["a", "b", "c", "d"]
                async with orders.live(lookup={"customer_id": 3}, reconnects=0) as live:
                    self.assertEqual(await anext(live), {})
                    await asyncio.gather(*map(place, [api] * 4, want, ["xid", "position"] * 2, strict=True))
                    async for result in live:
                        if list(result) == want:
                            break
                self.assertEqual([hit["id"] async for hit in orders.search_all(sort="id", size=3)], want)
                self.assertEqual([entry["id"] async for entry in orders.lookup_all({"customer_id": 3}, limit=3)], want)
                self.assertEqual((await orders.history("a"))["changes"][0]["change"], "created")
                self.assertIsNone(await api.session(login(2)).view(ORDERS).get("a"))

        asyncio.run(main())
