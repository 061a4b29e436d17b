from contextlib import suppress
from typing import Any
from unittest.mock import patch

import django.test
import httpx
from django.conf import settings
from django.contrib.auth.models import User
from django.core.exceptions import ImproperlyConfigured
from django.core.paginator import Paginator
from django.db import connection, transaction
from django.test.utils import CaptureQueriesContext
from django.utils import timezone

from lanternist import InvalidError, NetworkError, View
from lanternist.django import Search, application
from lanternist.django._writes import Writes
from lanternist.django.testing import TestCase

from .models import Product


class SearchTest(TestCase):
    def test_pages_equal_the_orm(self) -> None:
        Product.objects.bulk_create(Product(name=f"lamp {n}", seller=n * 7919 % 1100) for n in range(1100))
        ordered = Product.objects.order_by("-seller")
        search = Search(self.lanternist.view("products"), Product.objects, sort="-seller")
        self.assertEqual(list(search), list(ordered))
        for part in (slice(0, 0), slice(3, 10), slice(990, 1010), slice(1, 1099), slice(1090, None), 17):
            self.assertEqual(search[part], ordered[part] if isinstance(part, int) else list(ordered[part]))
        ours, theirs = Paginator(search, 70, orphans=50), Paginator(ordered, 70, orphans=50)
        self.assertEqual([list(page) for page in ours], [list(page) for page in theirs])
        self.assertEqual(search[0].lanternist_hit["document"]["seller"], 1099)
        self.assertEqual(Search(self.lanternist.view("products"), sort="seller")[0]["document"]["seller"], 0)
        with self.assertRaises(IndexError):
            search[1100]

    def test_sellers_see_only_their_own_drafts(self) -> None:
        seller = User.objects.create(username="seller")
        Product.objects.create(name="Own", seller=seller.pk, published=False)
        Product.objects.create(name="Other", seller=seller.pk + 1, published=False)
        self.client.force_login(seller)
        self.assertEqual([p.name for p in self.client.get("/products/").context["product_list"]], ["Own"])

    def test_a_request_without_claims_bypasses_no_rule(self) -> None:
        Product.objects.create(name="Draft", published=False)
        with self.settings(LANTERNIST={"TOKEN": settings.LANTERNIST["TOKEN"], "WAIT": 10}):
            with self.assertRaisesRegex(ImproperlyConfigured, r"application\(\)"), self.assertLogs("django.request"):
                self.client.get("/products/")
            self.assertEqual(application().view("products").search()["total"], 1)

    def test_failed_reads_are_no_server_errors(self) -> None:
        with self.assertLogs("django.request", "WARNING"):
            self.assertEqual(self.client.get("/products/", {"q": "lamp " * 200}).status_code, 400)
        with patch.object(View, "search", side_effect=NetworkError("refused")), self.assertLogs("lanternist", "ERROR"):
            self.assertEqual(self.client.get("/products/").status_code, 503)

    def test_searches_have_the_current_zone(self) -> None:
        def zone_of(**options: Any) -> str | None:
            watched = patch.object(httpx.Client, "send", autospec=True, side_effect=httpx.Client.send)
            with watched as send, suppress(InvalidError):  # the view has no time
                self.lanternist.view("products").search(**options)
            zone: str | None = send.call_args.args[1].url.params.get("zone")
            return zone

        with timezone.override("Asia/Kathmandu"):
            self.assertEqual(zone_of(), "Asia/Kathmandu")
            self.assertEqual(zone_of(zone="UTC"), "UTC")
            self.assertIsNone(zone_of(group_by={"path": "at", "period": "day", "zone": "UTC"}))

    def test_a_transaction_reads_only_what_is_committed(self) -> None:
        products = self.lanternist.view("products")
        Product.objects.create(name="Committed")
        with transaction.atomic():
            Product.objects.create(name="Open")
            self.assertEqual(products.search()["total"], 1)
        self.assertEqual(products.search()["total"], 2)
        with self.assertRaisesRegex(TypeError, "values"):
            Search(products, Product.objects.values("name"))


class MiddlewareTest(TestCase):
    def setUp(self) -> None:
        self.lanternist.view("products").sync()
        self.enterContext(patch.object(Writes, "in_test", False))

    def tokens_taken(self, path: str, **form: str) -> int:
        with CaptureQueriesContext(connection) as queries:
            self.client.post(path, form) if form else self.client.get(path)
        return sum("pg_current_wal" in query["sql"] for query in queries)

    def test_only_writes_cost_a_query(self) -> None:
        self.assertEqual(self.tokens_taken("/products/"), 0)
        self.assertEqual(self.tokens_taken("/new/", name="Lamp", brand="Glow"), 1)
        self.assertEqual(self.tokens_taken("/products/"), 0)
        self.assertEqual(self.tokens_taken("/async/", name="Lamp"), 1)
        self.assertEqual(self.tokens_taken("/hidden/"), 1)

    def test_reads_send_only_a_signed_token(self) -> None:
        def sent() -> list[bool]:
            with patch.object(httpx.Client, "send", autospec=True, side_effect=httpx.Client.send) as send:
                self.assertEqual(self.client.get("/products/").status_code, 200)
            return ["after" in call.args[1].url.params for call in send.call_args_list]

        self.client.post("/new/", {"name": "Lamp", "brand": "Glow"})
        self.assertTrue(sent()[0])
        self.client.cookies["lanternist_write"] = "FFFF/0"
        self.assertFalse(sent()[0])


class PlainTest(django.test.TestCase):
    def test_reads_explain_why_they_cannot_work(self) -> None:
        with self.assertRaisesRegex(RuntimeError, "never commits"):
            self.client.get("/products/")

    def test_writes_take_no_token(self) -> None:
        self.assertNotIn("lanternist_write", self.client.post("/new/", {"name": "Lamp", "brand": "Glow"}).cookies)

    def test_wrong_settings(self) -> None:
        for wrong, reason in (({"UR": ""}, "no key 'UR'"), ({"SECRET": "s", "ISSUER": "i"}, "needs all of CLAIMS")):
            with self.settings(LANTERNIST=wrong), self.assertRaisesRegex(ImproperlyConfigured, reason):
                application()
