"""Writes values, filters and lookups in the syntax of the API. Every name and value of a filter is quoted."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from datetime import date, datetime
from decimal import Decimal
from enum import Enum
from typing import TypedDict, TypeGuard, TypeVar
from uuid import UUID

type Id = str | int | UUID
type Text = str | UUID | date
type Number = int | float | Decimal
type Moment = str | date
type Value = bool | Text | Number


class Exists(TypedDict, total=False):
    """The conditions on a field whose values cannot be compared."""

    exists: bool
    contains: str


class _Positive[V](TypedDict, total=False):
    eq: V
    gt: V
    gte: V
    lt: V
    lte: V
    prefix: str
    contains: str
    exists: bool


V = TypeVar("V")  # a TypedDict with keywords as keys has no syntax for parameters
_Keywords = TypedDict("_Keywords", {"in": "Sequence[V] | AbstractSet[V]", "not": "Condition[V]"}, total=False)


class Operators[V](_Positive[V], _Keywords[V], total=False):
    """Conditions on one field, all of which must hold."""


type Condition[V] = V | Sequence[V] | AbstractSet[V] | Operators[V]
"""A value, several values of which the field must have one, or operators."""

type Alternatives[F] = Sequence[F | Sequence[F]]
"""The filters of the key "or", one of which must hold, or those of "nor", none of which may."""


class _Some[F](TypedDict, total=False):
    some: F | Sequence[F]


F = TypeVar("F")
_NotSome = TypedDict("_NotSome", {"not": "_Some[F]"}, total=False)


class Elements[F](_Some[F], _NotSome[F], total=False):
    """One element of a nested list must meet a filter. With "not", none may."""


# Values and alternatives share one Sequence. With two, mypy cannot infer the type of a list's elements.
type _Listed = Sequence[Value | Filter | Sequence[Filter]] | AbstractSet[Value]

type Filter = Mapping[str, Value | _Listed | Operators[Value] | Elements[Filter]]
"""Conditions by the paths of their fields, all of which must hold."""

_BOUNDS = {"gt": ">", "gte": ">=", "lt": "<", "lte": "<="}
_OPERATORS = ("eq", "in", *_BOUNDS, "prefix", "contains", "exists", "some", "not")
_PARAMETERS = ("after", "cursor", "limit", "wait")  # of a lookup; no field has such a name
_PLAIN_EXPONENT_MAX = 1000  # a Decimal with a greater exponent keeps it, instead of getting that many zeros


def value_text(value: object, place: str) -> str:
    """Return a value as the API reads it. place names the value in an error."""
    if isinstance(value, Enum):
        return value_text(value.value, place)
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, float):
        return value_text(Decimal(str(value)), place)
    if isinstance(value, Decimal):
        return format(value, "f" if abs(value.adjusted()) <= _PLAIN_EXPONENT_MAX else "")
    if isinstance(value, datetime):  # in a filter, a time without a fraction stands for its whole second
        return value.isoformat(timespec="microseconds")
    if isinstance(value, str | int | UUID | date):
        return str(value)
    raise TypeError(f"{place}: want a text, number, boolean, date or UUID, not {type(value).__name__}")


def id_text(id: object) -> str:
    """Return the id of a document as text."""
    if isinstance(id, bool) or not isinstance(id, str | int | UUID):
        raise TypeError(f"id: want a text, integer or UUID, not {type(id).__name__}")
    return value_text(id, "id")


def lookup_parameters(values: object) -> dict[str, str]:
    """Return the query parameters of a lookup."""
    if not isinstance(values, Mapping):
        raise TypeError(f"lookup: want a mapping of fields to values, not {type(values).__name__}")
    if not values:
        raise ValueError("lookup: want a value for each field of a lookup that the view declares")
    for name in _PARAMETERS:
        if name in values:
            raise ValueError(f"lookup: {name!r} is a parameter of the request, not a field")
    return {name: value_text(value, f"lookup {name!r}") for name, value in values.items()}


def names_text(names: str | Iterable[str], place: str) -> str:
    """Return the fields of an option such as sort or facets as one parameter."""
    fields = [names] if isinstance(names, str) else list(names)
    for name in fields:
        if "," in name:
            raise ValueError(f"{place}: {name!r} has a comma; pass several fields as a list")
    return ",".join(fields)


def ranges_texts(ranges: object) -> list[str]:
    """Return one value of the parameter ranges for each field."""
    if not isinstance(ranges, Mapping):
        raise TypeError(f"ranges: want a mapping of fields to their bounds, not {type(ranges).__name__}")
    return [f"{_quote(path)}:{_bounds_text(bounds, f'ranges {path!r}')}" for path, bounds in ranges.items()]


def _bounds_text(bounds: object, place: str) -> str:
    if not _is_list(bounds) or isinstance(bounds, AbstractSet):
        raise TypeError(f"{place}: want a list of ascending bounds, not {type(bounds).__name__}")
    texts = [value_text(bound, place) for bound in bounds]
    if not texts or any("," in text for text in texts):
        raise ValueError(f"{place}: want at least one bound, and no comma in a bound")
    return ",".join(texts)


def keys_text(keys: object) -> str:
    """Return the parameter group_by."""
    return ",".join(_key_text(key) for key in (keys if _is_list(keys) else [keys]))


def names_zone(keys: object) -> bool:
    """Report whether a key of group_by has a time zone."""
    return any(isinstance(key, Mapping) and key.get("zone") for key in (keys if _is_list(keys) else [keys]))


def _key_text(key: object) -> str:
    match key:
        case str(path):
            return _quote(path)
        case {"path": str(path), "period": str(period), **rest} if period.isalnum() and rest.keys() <= {"zone"}:
            zones = [value_text(zone, "group_by") for zone in rest.values() if zone is not None]
            return f"{period}({','.join(map(_quote, [path, *zones]))})"
    raise TypeError('group_by: want a field, or a period such as {"path": "placed_at", "period": "month"}')


def order_text(order: object) -> str:
    """Return the parameter group_sort."""
    match order:
        case str(text):
            return text
        case (str(statistic), str(path)):
            return f"{statistic}({_quote(path)})"
    raise TypeError('group_sort: want "key", "count", or a statistic with its field, such as ("-sum", "total")')


def near_text(near: object) -> str:
    """Return the parameter near."""
    match near:
        case (str(path), int() | float() | Decimal() as latitude, int() | float() | Decimal() as longitude):
            return f"{path}:{value_text(latitude, 'near')},{value_text(longitude, 'near')}"
    raise TypeError('near: want a field, a latitude and a longitude, such as ("place", 59.91, 10.75)')


def filter_text(filter: object) -> str:
    """Return a filter as an expression. A str is an expression already."""
    return filter if isinstance(filter, str) else " ".join(_conditions(filter))


def _conditions(filter: object) -> Iterator[str]:
    for part in filter if _is_list(filter) else [filter]:
        if not isinstance(part, Mapping):
            raise TypeError(f"filter: want a mapping of fields to conditions, not {type(part).__name__}")
        for key, value in part.items():
            if _is_group(key, value):
                alternatives = " | ".join(_inner_text(one, f"filter {key!r}") for one in value)
                yield f"{'-' if key == 'nor' else ''}({alternatives})"
            else:
                yield from _terms(key, value, negated=False)


def _is_group(key: str, value: object) -> bool:
    """Report whether an entry has alternatives. With values or operators, "or" and "nor" name a field."""
    return key in ("or", "nor") and _is_list(value) and any(isinstance(one, Mapping) or _is_list(one) for one in value)


def _inner_text(filter: object, place: str) -> str:
    """Return the text of an alternative or of an element's filter. The syntax has no empty one."""
    if text := " ".join(_conditions(filter)):
        return text
    raise ValueError(f"{place}: want a condition in each of its filters")


def _terms(path: str, condition: object, *, negated: bool) -> Iterator[str]:
    place = f"filter {path!r}"
    if condition is None:  # to skip it would widen the result
        raise TypeError(f'{place}: None is no condition; for a field without a value, write {{"exists": False}}')
    if not isinstance(condition, Mapping):
        condition = {"in" if _is_list(condition) else "eq": condition}
    if not condition:
        raise ValueError(f"{place}: want at least one operator")
    if negated and len(condition) > 1:
        raise ValueError(f'{place}: "not" takes one operator; negate several with "nor"')
    for operator, operand in condition.items():
        if operator == "not":
            yield from _terms(path, operand, negated=not negated)
        elif operator == "in" and _is_list(operand) and not operand:
            if not negated:  # the syntax has no empty list; no document meets both of these
                yield f"{_quote(path)}:* -{_quote(path)}:*"
        else:
            absent = operator == "exists" and operand is False
            yield ("-" if negated != absent else "") + _quote(path) + _comparison(operator, operand, place)


def _comparison(operator: str, operand: object, place: str) -> str:
    if operator == "eq":
        return ":" + _quote(value_text(operand, place))
    if operator == "some":
        return "{" + _inner_text(operand, place) + "}"
    if operator == "prefix":
        return ":" + _quote(value_text(operand, place)) + "*"
    if operator == "contains":
        return "~" + _quote(value_text(operand, place))
    if operator in _BOUNDS:
        return _BOUNDS[operator] + _quote(value_text(operand, place))
    if operator == "exists":
        if not isinstance(operand, bool):
            raise TypeError(f'{place}: "exists" takes True or False')
        return ":*"
    if operator == "in":
        if not _is_list(operand):
            raise TypeError(f'{place}: "in" takes a list, tuple or set')
        texts = [_quote(value_text(value, place)) for value in operand]
        # A cursor needs the same text again, and the order of a set differs between processes.
        return ":" + ",".join(sorted(texts) if isinstance(operand, AbstractSet) else texts)
    raise ValueError(f"{place}: unknown operator {operator!r}; want one of {', '.join(_OPERATORS)}")


def _is_list(value: object) -> TypeGuard[Sequence[object] | AbstractSet[object]]:
    return isinstance(value, Sequence | AbstractSet) and not isinstance(value, str | bytes | bytearray)


def _quote(text: str) -> str:
    return '"' + text.replace("\\", "\\\\").replace('"', '\\"') + '"'
