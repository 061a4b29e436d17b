"""Compares what the client knows of the API with the daemon's OpenAPI document."""

import os
import typing
import unittest
from decimal import Decimal
from typing import Any

import httpx
from support import URL

import lanternist
from lanternist._reads import ROUTE_NAMES
from lanternist._spec import PageQuery

API = httpx.get(URL + "/openapi.json", headers={"Authorization": "Bearer " + os.environ["LANTERNIST_TOKEN"]}).json()
VIEW = "/v1/views/{view}"
NAMES = {str: "string", int: "integer", float: "number", bool: "boolean", list: "array", dict: "object"}
NAMES[Decimal] = "number"


class OpenAPITest(unittest.TestCase):
    def compare(self, hint: Any, schema: dict[str, Any], place: str) -> None:
        if "$ref" in schema:
            schema = API["components"]["schemas"][schema["$ref"].rpartition("/")[2]]
        origin, args = typing.get_origin(hint) or hint, typing.get_args(hint)
        if typing.is_typeddict(origin):
            hints = typing.get_type_hints(origin)
            self.assertEqual(set(hints), set(schema["properties"]), place)
            self.assertEqual(origin.__required_keys__, set(schema.get("required", [])), place)
            for name, member in hints.items():
                self.compare(member, schema["properties"][name], f"{place}.{name}")
        elif origin is typing.Literal:
            self.assertEqual(list(args), schema["enum"], place)
        elif origin in NAMES:
            self.assertIn(schema["type"], (NAMES[origin], [NAMES[origin], "null"]), place)
            if args:
                self.compare(args[-1], schema["items" if origin is list else "additionalProperties"], place + "[]")
        else:  # a document, or any JSON
            self.assertNotIn("type", schema, place)

    def test_answers(self) -> None:
        for hint, path, method in (
            (lanternist.Page, VIEW, "get"),
            (lanternist.Synced, VIEW + "/sync", "post"),
            (lanternist.SearchPage, VIEW + "/search", "get"),
            (lanternist.History, VIEW + "/{id}/history", "get"),
        ):
            schema = API["paths"][path][method]["responses"]["200"]["content"]["application/json"]["schema"]
            self.compare(hint, schema, hint.__name__)
        self.compare(lanternist.ErrorDetail, API["components"]["schemas"]["ErrorDetail"], "ErrorDetail")

    def test_options_of_search(self) -> None:
        names = {p["name"] for p in API["paths"][VIEW + "/search"]["get"]["parameters"] if p["in"] == "query"}
        options = {key.removesuffix("_") for key in PageQuery.__optional_keys__}
        self.assertEqual(options, names - {"after", "wait", "fields"})  # select sets fields

    def test_ids_that_name_routes(self) -> None:
        segments = {path.split("/")[4] for path in API["paths"] if path.startswith(VIEW + "/")}
        self.assertEqual(ROUTE_NAMES, segments - {"{id}"})
