"""Decodes JSON without rounding, and gives the numbers and times of documents their declared types."""

import json
from collections.abc import Mapping
from datetime import date
from decimal import Decimal, InvalidOperation
from typing import Any

from ._errors import ProtocolError

type Numbers = Mapping[str, type[Decimal | float | date] | Numbers]
"""The fields of an object that are decimals, floats or times, or have some. A list has the entry of its elements."""

_NOT_FINITE = ("NaN", "Infinity", "-Infinity")


def decode_object(text: bytes, *required: str) -> dict[str, Any]:
    """Return a JSON object that has the required members. Fractions become Decimal, and integers int."""
    try:
        value = _loads(text)
    except (ValueError, ArithmeticError, RecursionError) as error:
        raise ProtocolError(f"the answer cannot be read as JSON: {error!r}") from error
    if not isinstance(value, dict):
        raise ProtocolError("the answer is not a JSON object")
    for name in required:
        if name not in value:
            raise ProtocolError(f"the answer has no member {name!r}")
    return value


def _loads(text: bytes) -> Any:
    try:
        return json.loads(text, parse_float=Decimal)
    except json.JSONDecodeError:
        raise
    except ValueError:  # int() refuses more than 4,300 digits, and jsonb can have more
        return json.loads(text, parse_float=Decimal, parse_int=lambda digits: int(Decimal(digits)))


def convert(value: Any, numbers: type[Decimal | float | date] | Numbers) -> Any:
    """Return a decoded value whose numbers and times have their declared types. It changes objects in place.

    The daemon writes 570 for a decimal without a fraction, and "NaN" as text. A value of another form stays as it is,
    because the view may have changed since its types were generated.
    """
    if isinstance(value, list):
        return [convert(element, numbers) for element in value]
    if isinstance(numbers, type):
        return _time(value, numbers) if issubclass(numbers, date) else _number(value, numbers)
    if isinstance(value, dict):
        for name, inner in numbers.items():
            if name in value:
                value[name] = convert(value[name], inner)
    return value


def _time(value: Any, kind: type[date]) -> Any:
    try:
        return kind.fromisoformat(value)
    except TypeError, ValueError:  # null, infinity, or a year that Python lacks
        return value


def _number(value: Any, kind: type[Decimal | float]) -> Any:
    if isinstance(value, bool) or not isinstance(value, int | Decimal | str):
        return value
    if kind is float and isinstance(value, str) and value not in _NOT_FINITE:
        return value  # a point that is not finite
    try:
        return kind(Decimal(value))
    except InvalidOperation:
        return value
