"""Client for the HTTP API of Lanternist: documents, searches and live queries that reflect your own writes.

Lanternist blocks, and AsyncLanternist is for asyncio. Both have the same methods:

    with Lanternist("http://localhost:8080", token=key) as api:
        api.wrote(position_token(cursor))
        order = api.view("orders").get(42)
"""

from ._answers import (
    Bucket,
    Change,
    Distinct,
    Entry,
    ErrorDetail,
    Facet,
    FieldChange,
    Group,
    GroupStats,
    History,
    Hit,
    Json,
    Page,
    Range,
    Ranges,
    Read,
    SearchPage,
    SqlArray,
    Stats,
    Synced,
)
from ._blocking import Live, View
from ._clients import AsyncLanternist, AsyncSession, Lanternist, Session
from ._errors import (
    ConflictError,
    ForbiddenError,
    GoneError,
    InvalidError,
    LanternistError,
    NetworkError,
    NotFoundError,
    ProblemError,
    ProtocolError,
    RateLimitedError,
    StaleError,
    UnauthorizedError,
    UnavailableError,
)
from ._filters import Alternatives, Condition, Elements, Exists, Filter, Id, Moment, Number, Operators, Text, Value
from ._live import AsyncLive
from ._position import TOKEN_QUERY, position_token
from ._reads import AsyncView
from ._spec import Period, ViewSpec
from ._transport import AsyncCredential, Credential

__all__ = [
    "TOKEN_QUERY",
    "Alternatives",
    "AsyncCredential",
    "AsyncLanternist",
    "AsyncLive",
    "AsyncSession",
    "AsyncView",
    "Bucket",
    "Change",
    "Condition",
    "ConflictError",
    "Credential",
    "Distinct",
    "Elements",
    "Entry",
    "ErrorDetail",
    "Exists",
    "Facet",
    "FieldChange",
    "Filter",
    "ForbiddenError",
    "GoneError",
    "Group",
    "GroupStats",
    "History",
    "Hit",
    "Id",
    "InvalidError",
    "Json",
    "Lanternist",
    "LanternistError",
    "Live",
    "Moment",
    "NetworkError",
    "NotFoundError",
    "Number",
    "Operators",
    "Page",
    "Period",
    "ProblemError",
    "ProtocolError",
    "Range",
    "Ranges",
    "RateLimitedError",
    "Read",
    "SearchPage",
    "Session",
    "SqlArray",
    "StaleError",
    "Stats",
    "Synced",
    "Text",
    "UnauthorizedError",
    "UnavailableError",
    "Value",
    "View",
    "ViewSpec",
    "position_token",
]
