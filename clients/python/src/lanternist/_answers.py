"""The types of answers. They have the members of the API's JSON; a test compares them with its OpenAPI document."""

from decimal import Decimal
from typing import Any, Literal, NotRequired, TypedDict

type Json = bool | int | Decimal | str | list[Json] | dict[str, Json] | None
"""Any JSON value. A number with a fraction or an exponent is a Decimal."""

type SqlArray[T] = list[T | SqlArray[T] | None]
"""An array of Postgres, which may have nulls and any number of dimensions."""


class Entry[Document = dict[str, Any]](TypedDict):
    """A document with its id, and the journal offset that it was written with.

    outdated is true if a newer version is a dead letter.
    """

    id: str
    version: int
    document: Document
    outdated: NotRequired[bool]


class Read[Document = dict[str, Any]](TypedDict):
    """The answer of a read by id. outdated is true if a newer version is a dead letter, or was discarded."""

    document: Document | None
    outdated: bool


class Page[Document = dict[str, Any]](TypedDict):
    """A page of a lookup, ordered by id as text. The last page has no cursor."""

    documents: list[Entry[Document]]
    cursor: NotRequired[str]
    dead_letters: NotRequired[int]
    notes: NotRequired[list[str]]


class Synced[Document = dict[str, Any]](TypedDict):
    """The documents of some ids in their order, and the ids without a document."""

    documents: list[Entry[Document]]
    missing: list[str]
    position: str


class Hit[Document = dict[str, Any]](Entry[Document]):
    """A document that a search has found."""

    score: NotRequired[float]
    similarity: NotRequired[float]
    distance: NotRequired[float]
    highlight: NotRequired[dict[str, list[str]]]
    not_indexed: NotRequired[list[str]]


class Bucket(TypedDict):
    """A value of a facet, with the number of documents that have it."""

    value: Json
    count: int


class Facet(TypedDict):
    """The most frequent values of a field. other is the sum of the counts of all further values."""

    field: str
    values: list[Bucket]
    other: int


class Stats(TypedDict):
    """A summary of the finite numbers of a field.

    If count is 0, min, max and avg are absent. If the sum is too large for a float, sum and avg are absent.
    A date or a time has earliest and latest in place of the numbers.
    """

    field: str
    count: int
    min: NotRequired[float]
    max: NotRequired[float]
    sum: NotRequired[float]
    avg: NotRequired[float]
    earliest: NotRequired[str]
    latest: NotRequired[str]
    rounded: NotRequired[bool]


class Distinct(TypedDict):
    """The number of different values of a field. If approximate is true, it is an estimate."""

    field: str
    count: int
    approximate: NotRequired[bool]


class GroupStats(TypedDict):
    """The statistics of a group, with the members of Stats. Unless rounded is true, min, max and sum are exact."""

    field: str
    count: int
    min: NotRequired[Decimal]
    max: NotRequired[Decimal]
    sum: NotRequired[Decimal]
    avg: NotRequired[float]
    earliest: NotRequired[str]
    latest: NotRequired[str]
    rounded: NotRequired[bool]


class Group(TypedDict):
    """The matches with the same values in the keys of group_by. A period is given by its beginning."""

    key: dict[str, Json]
    count: int
    stats: NotRequired[list[GroupStats]]
    distinct: NotRequired[list[Distinct]]


Range = TypedDict("Range", {"from": NotRequired[str], "to": NotRequired[str], "count": int})
"""The number of documents with a value of at least from, and below to. The first has no from, and the last no to."""


class Ranges(TypedDict):
    """The ranges of a field, in ascending order."""

    field: str
    ranges: list[Range]


class SearchPage[Document = dict[str, Any]](TypedDict):
    """A page of a search. Unless exact is true, total is a lower bound, or with approximate an estimate."""

    total: int
    exact: bool
    approximate: NotRequired[bool]
    matched: NotRequired[Literal["all", "some", "hybrid"]]
    corrected: NotRequired[str]
    ranking_cut: NotRequired[bool]
    pending: NotRequired[int]
    documents: list[Hit[Document]]
    facets: NotRequired[list[Facet]]
    stats: NotRequired[list[Stats]]
    distinct: NotRequired[list[Distinct]]
    ranges: NotRequired[list[Ranges]]
    groups: NotRequired[list[Group]]
    more_groups: NotRequired[bool]
    approximate_groups: NotRequired[bool]
    cursor: NotRequired[str]
    dead_letters: NotRequired[int]
    notes: NotRequired[list[str]]
    took_ms: int


FieldChange = TypedDict("FieldChange", {"path": str, "was": NotRequired[Json], "is": NotRequired[Json]})
"""A field whose value has changed. was or is is absent if the field did not exist."""


class Change[Document = dict[str, Any]](TypedDict):
    """A transaction that has changed a document. Restricted callers get no details of the transaction."""

    time: str
    position: str
    xid: NotRequired[int]
    offset: int
    events: NotRequired[list[str]]
    correlation_id: NotRequired[str]
    causation_id: NotRequired[str]
    traceparent: NotRequired[str]
    metadata: NotRequired[Json]
    change: Literal["created", "updated", "deleted", "failed"]
    fields: list[FieldChange]
    more: NotRequired[bool]
    document: NotRequired[Document | None]
    error: NotRequired[str]


class History[Document = dict[str, Any]](TypedDict):
    """A page of the changes of a document, the newest first."""

    view: str
    id: str
    changes: list[Change[Document]]
    cursor: NotRequired[str]
    end: NotRequired[str]
    end_summary: NotRequired[str]


class ErrorDetail(TypedDict, total=False):
    """A wrong parameter of a request."""

    message: str
    location: str
    value: Any
