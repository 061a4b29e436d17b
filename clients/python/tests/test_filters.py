import unittest
from datetime import UTC, date, datetime
from decimal import Decimal
from enum import Enum
from uuid import UUID

from lanternist._filters import filter_text


class Status(str, Enum):  # noqa: UP042 - str() of this kind is not its value
    PAID = "paid"


class FilterTest(unittest.TestCase):
    def test_conditions(self) -> None:
        cases: list[tuple[object, str]] = [
            ("paid", '"f":"paid"'),
            ("", '"f":""'),
            ('a" -g:* \\', r'"f":"a\" -g:* \\"'),
            ("a,b*", '"f":"a,b*"'),
            (Status.PAID, '"f":"paid"'),
            ([True, 2**63, 1e-7, Decimal("1E+3")], '"f":"true","9223372036854775808","0.0000001","1000"'),
            (Decimal("1E+999999"), '"f":"1E+999999"'),
            ((float("-inf"), float("nan")), '"f":"-Infinity","NaN"'),
            ({"b", "c", "a"}, '"f":"a","b","c"'),
            (UUID(int=10), '"f":"00000000-0000-0000-0000-00000000000a"'),
            ({"gte": date(2026, 1, 2), "lt": "now-7d"}, '"f">="2026-01-02" "f"<"now-7d"'),
            ({"gt": datetime(2026, 1, 2, tzinfo=UTC)}, '"f">"2026-01-02T00:00:00.000000+00:00"'),
            ({"prefix": "a*"}, '"f":"a*"*'),
            ({"contains": '%, "'}, r'"f"~"%, \""'),
            ({"not": {"contains": "a"}}, '-"f"~"a"'),
            ({"exists": True}, '"f":*'),
            ({"exists": False}, '-"f":*'),
            ({"not": {"exists": False}}, '"f":*'),
            ({"not": [1, 2], "lte": 9}, '-"f":"1","2" "f"<="9"'),
            ({"not": {"not": {"eq": 1}}}, '"f":"1"'),
            ([], '"f":* -"f":*'),
            ({"not": {"in": []}}, ""),
        ]
        for condition, want in cases:
            with self.subTest(condition):
                self.assertEqual(filter_text({"f": condition}), want)

    def test_quotes_paths(self) -> None:
        self.assertEqual(filter_text({'-a:"b"': 1, "c.d": 2}), r'"-a:\"b\"":"1" "c.d":"2"')

    def test_never_skips_a_wrong_condition(self) -> None:
        wrong: list[object] = [None, {}, [None], [[1]], b"a", {"gte": None}, {"ge": 1}, {"in": "ab"}, {"exists": "no"}]
        for condition in [*wrong, {"not": None}, {"eq": [1]}, {"not": {"gt": 1, "lt": 2}}]:
            with self.subTest(condition), self.assertRaisesRegex((TypeError, ValueError), "^filter 'f': "):
                filter_text({"f": condition})

    def test_groups_and_elements(self) -> None:
        cases: list[tuple[object, str]] = [
            ({"a": 1, "or": [{"b": 2, "c": 3}, {"b": {"exists": False}}]}, '"a":"1" ("b":"2" "c":"3" | -"b":*)'),
            ({"nor": [[{"a": 1}, {"a": 2}], {"or": [{"(b|": ") | {c}"}]}]}, '-("a":"1" "a":"2" | ("(b|":") | {c}"))'),
            ([{"a": {"some": {"k": 1, "v": 2}}}, {"a": {"some": {"k": 3}}}], '"a"{"k":"1" "v":"2"} "a"{"k":"3"}'),
            ({"a": {"not": {"some": {"or": [{"k": 3}, {"v": 4}]}}}}, '-"a"{("k":"3" | "v":"4")}'),
            ({"or": ["a:1", 2], "nor": {"gt": 1}, "some": 2}, '"or":"a:1","2" "nor">"1" "some":"2"'),
            ({"or": []}, '"or":* -"or":*'),
        ]
        for conditions, want in cases:
            self.assertEqual(filter_text(conditions), want)
        wrong: list[object] = [{}, [], "b:1", ["b:1"], None]
        for inner in wrong:
            self.assertRaises((TypeError, ValueError), filter_text, {"or": [{"a": 1}, inner]})
            self.assertRaises((TypeError, ValueError), filter_text, {"a": {"some": inner}})
