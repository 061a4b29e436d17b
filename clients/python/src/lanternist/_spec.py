"""The types of a view, and the options of its reads."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal, NotRequired, TypedDict
from uuid import UUID

from ._filters import (
    Filter,
    Moment,
    Number,
    Value,
    filter_text,
    keys_text,
    names_text,
    near_text,
    order_text,
    ranges_texts,
    value_text,
)
from ._json import Numbers, convert


@dataclass(frozen=True, eq=False)
class ViewSpec[
    Document = dict[str, Any],
    LookupT = Mapping[str, Value],
    FilterT = Filter,
    FieldT: str = str,
    SortT: str = str,
]:
    """A view's name with the types of its documents, lookups, filters, facets and sort keys.

    `lanternist types --lang python` writes one for each view.
    """

    name: str
    numbers: Numbers = field(default_factory=dict)

    def document(self, decoded: Any) -> Document:
        """Return a decoded document with the declared types of its numbers and times."""
        document: Document = convert(decoded, self.numbers)
        return document


class Query[FilterT = Filter, SortT: str = str](TypedDict, total=False):
    """The options of search_all. None selects the default."""

    q: str | None
    text: str | None
    prefix: bool | None
    in_: str | Sequence[str] | None  # the parameter in
    boost: SortT | Literal["_none"] | None
    meaning: float | None
    vectors: Literal["wait"] | None
    filter: FilterT | Sequence[FilterT] | str | None
    zone: str | None  # of dates, and of times without an offset: "Europe/Berlin"
    near: tuple[str, Number, Number] | None  # field, latitude, longitude
    within: Number | str | None  # metres, or a text such as "5km"
    sort: SortT | Literal["_distance"] | Sequence[SortT | Literal["_distance"]] | None
    pin: Sequence[str | int | UUID] | None  # ids of the documents that come first
    only_matching: str | None  # a nested list
    size: int | None
    highlight: bool | None
    exact_total: bool | None
    approximate: bool | None


class Period[FieldT: str = str](TypedDict):
    """A key of groups: the period that contains a time. The zone is "UTC", or a name such as "Europe/Berlin"."""

    path: FieldT
    period: Literal["minute", "5minutes", "15minutes", "hour", "day", "week", "month", "quarter", "year"]
    zone: NotRequired[str | None]


_Statistic = Literal["sum", "-sum", "avg", "-avg", "min", "-min", "max", "-max"]


class PageQuery[FilterT = Filter, FieldT: str = str, SortT: str = str](Query[FilterT, SortT], total=False):
    """The options of search. None selects the default."""

    facets: FieldT | Sequence[FieldT] | None
    facets_by_value: FieldT | Sequence[FieldT] | None
    facet_size: int | None
    stats: FieldT | Sequence[FieldT] | None
    distinct: FieldT | Sequence[FieldT] | None
    ranges: Mapping[FieldT, Sequence[Number | Moment]] | None
    ignore_own_filter: FieldT | Sequence[FieldT] | None
    group_by: FieldT | Period[FieldT] | Sequence[FieldT | Period[FieldT]] | None
    group_sort: Literal["key", "-key", "count", "-count"] | tuple[_Statistic, FieldT] | None
    group_size: int | None
    page: int | None
    cursor: str | None
    single_page: bool | None


def check_options(method: str, options: Mapping[str, object], known: frozenset[str]) -> None:
    """Raise the TypeError that Python raises for an unknown argument."""
    for name in options:
        if name not in known:
            raise TypeError(f"{method}() has no option {name!r}; want one of {', '.join(sorted(known))}")


def parameters(options: Mapping[str, Any]) -> dict[str, str | list[str]]:
    """Return the query parameters of options. It omits those that are None or empty."""
    texts = {name: _parameter(name, value) for name, value in options.items() if value is not None}
    return {name.removesuffix("_"): text for name, text in texts.items() if text}


def _parameter(name: str, value: Any) -> str | list[str]:
    if name == "filter":
        return filter_text(value)
    if name in ("in_", "sort", "facets", "facets_by_value", "stats", "distinct", "ignore_own_filter"):
        return names_text(value, name)
    if name == "pin":
        return [value_text(one, name) for one in ([value] if isinstance(value, str) else value)]
    if name == "group_by":
        return keys_text(value)
    if name == "group_sort":
        return order_text(value)
    if name == "ranges":
        return ranges_texts(value)
    if name == "near":
        return near_text(value)
    if name == "within" and not isinstance(value, str):
        return value_text(value, name) + "m"
    return value_text(value, name)
