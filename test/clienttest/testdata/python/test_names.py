"""Imports the types of a model with odd names, and compares their keys with the names in odd.json."""

import json
import unittest
from pathlib import Path
from typing import get_args, get_type_hints

import odd


class NamesTest(unittest.TestCase):
    def test_keys(self) -> None:
        names = json.loads(Path("odd.json").read_bytes())
        self.assertEqual(list(get_type_hints(odd.None_2)), names)
        # The field "filter" has None2Filter, and another field is named "or".
        self.assertEqual(list(get_type_hints(odd.None2Filter_2)), [*names, "nor"])
        self.assertEqual(list(get_args(odd.None2Field)), names)
        for name, hint in get_type_hints(odd.None_2).items():
            self.assertEqual(list(get_type_hints(hint)), [name, "later"])
        self.assertEqual(odd.NONE.numbers.keys(), set(names))

    def test_constants(self) -> None:
        self.assertEqual([spec.name for spec in (odd.A_VIEW, odd.A_B, odd.AB_VIEW)], ["a", "a_b", "ab"])
