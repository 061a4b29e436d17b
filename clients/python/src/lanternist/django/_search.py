"""A search as a lazy sequence, for Paginator and ListView."""

from collections.abc import Iterator
from functools import cached_property
from typing import Any, Unpack, overload

from .._answers import Bucket, Hit, SearchPage
from .._blocking import View
from .._spec import PageQuery, Query, check_options

_WINDOW = 10_000  # the hits that numbered pages reach
_SIZE_MAX = 1000
_SUMMARIES = {"facets", "facets_by_value", "facet_size", "stats", "distinct", "ranges", "ignore_own_filter"}
_OPTIONS = Query.__optional_keys__ - {"size"} | _SUMMARIES


class Search:
    """The first 10,000 hits of a search. Each slice is one request, and the length with all summaries is another.

    Args:
        view: A view of a session.
        queryset: A QuerySet or Manager whose primary keys are the ids of the view. A slice then has its instances, from
            one query, each with its hit as lanternist_hit. It lacks those that the queryset does not have.
        options: Those of View.search, except for groups, the size and the choice of a page.
    """

    ordered = True  # else Paginator warns

    def __init__(
        self, view: View[Any, Any, Any, Any, Any], queryset: Any = None, /, **options: Unpack[PageQuery[Any]]
    ) -> None:
        check_options("Search", options, _OPTIONS)
        self._view, self._queryset = view, queryset
        self._options: dict[str, Any] = dict(options)
        if queryset is not None:
            if getattr(queryset, "_fields", None) is not None:
                raise TypeError("Search: want a queryset of instances; use only() in place of values()")
            self.model = queryset.model  # ListView names its template and its list after it

    @cached_property
    def answer(self) -> SearchPage[Any]:
        """The answer without hits: the total, facets, statistics and ranges."""
        return self._view.search(**self._options, size=0)

    @property
    def facets(self) -> dict[str, list[Bucket]]:
        """The values of each facet, by its field."""
        return {facet["field"]: facet["values"] for facet in self.answer.get("facets", ())}

    def count(self) -> int:
        """Return the number of hits that pages reach."""
        return min(self.answer["total"], _WINDOW)

    def __len__(self) -> int:
        return self.count()

    def __iter__(self) -> Iterator[Any]:
        for start in range(0, self.count(), _SIZE_MAX):
            yield from self[start : start + _SIZE_MAX]

    @overload
    def __getitem__(self, key: int) -> Any: ...
    @overload
    def __getitem__(self, key: slice) -> list[Any]: ...
    def __getitem__(self, key: int | slice) -> Any:
        if isinstance(key, int):
            return self[key : key + 1][0]
        if not isinstance(key, slice):  # a template tries this before it looks for an attribute
            raise TypeError(f"Search: want an index or a slice, not {type(key).__name__}")
        start, stop = key.start or 0, self.count() if key.stop is None else min(key.stop, _WINDOW)
        if start < 0 or stop < 0 or key.step not in (None, 1):
            raise ValueError("Search: want a slice without a step or negative indexes")
        hits = self._hits(start, stop) if start < stop else []
        return hits if self._queryset is None else self._instances(hits)

    def _hits(self, start: int, stop: int) -> list[Hit[Any]]:
        """Return a slice from the smallest page that has it. The API has pages, and no offsets."""
        size = next((n for n in range(stop - start, _SIZE_MAX) if start // n == (stop - 1) // n), _SIZE_MAX)
        options = {name: value for name, value in self._options.items() if name in Query.__optional_keys__}
        options |= {"size": size, "exact_total": None, "approximate": None}
        hits: list[Hit[Any]] = []
        for page in range(start // size, (stop - 1) // size + 1):
            hits += self._view.search(**options, page=page + 1)["documents"]
        return hits[start % size :][: stop - start]

    def _instances(self, hits: list[Hit[Any]]) -> list[Any]:
        by_key = {self.model._meta.pk.to_python(hit["id"]): hit for hit in hits}
        found = {instance.pk: instance for instance in self._queryset.filter(pk__in=list(by_key))}
        for key, instance in found.items():
            instance.lanternist_hit = by_key[key]
        return [found[key] for key in by_key if key in found]
