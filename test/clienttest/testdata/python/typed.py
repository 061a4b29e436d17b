"""Is only type-checked. mypy --strict reports each "type: ignore" whose line has no such error."""

from decimal import Decimal
from typing import Any, assert_type

import all_views
from views import ORDERS, Orders

import lanternist


def right(api: lanternist.Lanternist) -> None:
    orders = api.view(ORDERS)
    assert_type(orders.get(1), Orders | None)
    order = orders.lookup({"customer_id": 1, "status": "paid"})["documents"][0]["document"]
    assert_type(order["total"], Decimal)
    assert_type(order["serial"], int)
    assert_type(order["weight"], float | None)
    assert_type(order["items"][0]["price"], Decimal)
    for hit in orders.search_all(filter={"total": {"gte": 1, "not": [2, 3]}, "status": ["a"]}, sort=["-total", "id"]):
        assert_type(hit["document"], Orders)
    assert_type(next(orders.live(filter={"items.sku": {"in": {"A"}}})), dict[str, Orders])
    api.view(all_views.ORDERS).lookup({"margin": Decimal(1)})
    page = orders.search(stats="total", ranges={"total": [0, 1.5], "placed_at": ["2026"]}, sort=["_distance", "id"])
    assert_type(page["stats"][0]["sum"], float)
    page = orders.search(group_by=["status", {"path": "placed_at", "period": "day"}], group_sort=("-sum", "total"))
    assert_type(page["groups"][0]["stats"][0]["sum"], Decimal)
    assert_type(orders.select("id", "items.sku").get(1), dict[str, Any] | None)
    orders.search(filter={"note": {"contains": "amp"}})
    orders.search(filter={"or": [{"gift": True}, [{"nor": [{"total": 1}]}]]}, in_=["note"], boost="total")
    orders.search(filter=[{"items": {"some": {"sku": "A"}}}, {"items": {"not": {"some": {"or": [{"price": 1}]}}}}])


def untyped(api: lanternist.Lanternist) -> None:
    orders = api.view("orders")
    assert_type(orders.get(1), dict[str, Any] | None)
    orders.search(filter={"a": {"gte": 1}, "b": [1, "c"]}, sort="-a", facets=["b"])
    orders.search(filter={"or": [{"a": {"not": 1}}, {"b": {"some": {"c": 1}}}], "b": {"not": {"some": {"c": 2}}}})
    orders.lookup({"a": 1})


async def awaited(api: lanternist.AsyncLanternist) -> None:
    orders = api.session("key").view(ORDERS)
    assert_type(await orders.get(1), Orders | None)
    async for result in orders.live(lookup={"customer_id": 1}):
        assert_type(result, dict[str, Orders])
    await orders.search(sort="margin")  # type: ignore[arg-type]


def wrong(api: lanternist.Lanternist, order: Orders) -> None:
    orders = api.view(ORDERS)
    order["margin"]  # type: ignore[typeddict-item]
    order["items"][0]["cost"]  # type: ignore[typeddict-item]
    orders.lookup({"margin": 1})  # type: ignore[arg-type]
    orders.lookup({"status": "paid"})  # type: ignore[arg-type]
    orders.lookup({"customer_id": "one"})  # type: ignore[typeddict-item]
    orders.search(filter={"margin": 1})  # type: ignore[arg-type]
    orders.search(filter={"total": {"ge": 1}})  # type: ignore[arg-type]
    orders.search(filter={"gift": "yes"})  # type: ignore[arg-type]
    orders.search(filter={"or": [{"margin": 1}]})  # type: ignore[arg-type]
    orders.search(filter={"items": {"some": {"cost": 1}}})  # type: ignore[arg-type]
    orders.search(boost="margin")  # type: ignore[arg-type]
    orders.search(sort="-margin")  # type: ignore[arg-type]
    orders.search(facets=["stauts"])  # type: ignore[list-item]
    orders.search(stats="margin")  # type: ignore[arg-type]
    orders.search(ranges={"margin": [1]})  # type: ignore[dict-item]
    orders.search(group_by="margin")  # type: ignore[arg-type]
    orders.search(group_by="status", group_sort=("sum", "margin"))  # type: ignore[arg-type]
    orders.search_all(page=2)  # type: ignore[call-arg]
    orders.search(filters={})  # type: ignore[call-arg]
    orders.live(sort="-margin", limit=5)  # type: ignore[arg-type]
    orders.live(filter={"customer.email": "a"})  # type: ignore[arg-type]
    api.view(all_views.CUSTOMERS).search(sort="id")  # type: ignore[arg-type]
