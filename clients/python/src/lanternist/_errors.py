"""The exceptions of the client, and the problems of the daemon that they are made from."""

import time
from collections.abc import Mapping, Sequence
from email.utils import mktime_tz, parsedate_tz
from typing import Any

import httpx

from ._answers import ErrorDetail

_FOREIGN_TEXT_MAX = 200  # characters of an answer that is no problem document, such as a proxy's page


class LanternistError(Exception):
    """A request has failed. Wrong arguments raise ValueError or TypeError instead."""


class NetworkError(LanternistError):
    """The daemon was not reached, or did not answer in time. The cause is the exception of httpx."""


class ProtocolError(LanternistError):
    """An answer does not have the form of the API. The URL may lead to another server."""


class ProblemError(LanternistError):
    """The daemon, or a proxy in front of it, has answered with an error.

    Attributes:
        status: The HTTP status.
        code: The kind of the error, such as "view_paused". An answer of a proxy may have none.
        detail: What is wrong.
        errors: Each wrong parameter.
        retry_after: The seconds after which the request may be repeated, if the answer names them.
        wanted: The token that the answer had to reflect.
        reached: The position that the view has reached.
    """

    def __init__(
        self,
        status: int,
        detail: str,
        *,
        code: str | None = None,
        errors: Sequence[ErrorDetail] = (),
        retry_after: float | None = None,
        wanted: str | None = None,
        reached: str | None = None,
    ) -> None:
        super().__init__(status, detail)  # pickle passes these to __init__ again
        self.status = status
        self.code = code
        self.detail = detail
        self.errors = errors
        self.retry_after = retry_after
        self.wanted = wanted
        self.reached = reached

    def __str__(self) -> str:
        places = "".join(f"; {e.get('location', 'request')}: {e.get('message', 'wrong')}" for e in self.errors)
        return f"{self.detail}{places} ({self.status})"


class UnauthorizedError(ProblemError):
    """401: the credential is missing, wrong or expired."""


class ForbiddenError(ProblemError):
    """403: the caller may not use this route."""


class NotFoundError(ProblemError):
    """404: the view does not exist for this caller."""


class ConflictError(ProblemError):
    """409: the view cannot answer this request, such as a view as of a moment that is asked for history."""


class GoneError(ProblemError):
    """410: a cursor has expired, or the history does not reach back far enough."""


class InvalidError(ProblemError):
    """422: a parameter is wrong, or a result is too large."""


class RateLimitedError(ProblemError):
    """429: the caller has exceeded a limit."""


class UnavailableError(ProblemError):
    """503: the view cannot be read now."""


class StaleError(ProblemError):
    """504: the view has not reached the session's tokens in time, or its sink was too slow."""


_CLASSES: Mapping[int, type[ProblemError]] = {
    401: UnauthorizedError,
    403: ForbiddenError,
    404: NotFoundError,
    409: ConflictError,
    410: GoneError,
    422: InvalidError,
    429: RateLimitedError,
    503: UnavailableError,
    504: StaleError,
}


def problem_error(status: int, problem: Mapping[str, Any], retry_after: float | None = None) -> ProblemError:
    """Return the exception of a problem document."""
    code, errors = problem.get("code"), problem.get("errors")
    return _CLASSES.get(status, ProblemError)(
        status,
        str(problem.get("detail") or problem.get("title") or "the request has failed"),
        code=code if isinstance(code, str) else None,
        errors=[e for e in errors if isinstance(e, dict)] if isinstance(errors, list) else [],  # type: ignore[misc]
        retry_after=retry_after,
        wanted=problem.get("wanted"),
        reached=problem.get("reached"),
    )


def response_error(response: httpx.Response) -> ProblemError:
    """Return the exception of an answer whose body has been read."""
    try:
        problem = response.json()
    except ValueError, RecursionError:
        problem = None
    if not isinstance(problem, dict) or "detail" not in problem:
        problem = {"detail": " ".join(f"{response.reason_phrase} {response.text[:_FOREIGN_TEXT_MAX]}".split())}
    return problem_error(response.status_code, problem, retry_after(response))


def retry_after(response: httpx.Response) -> float | None:
    """Return the seconds of the header Retry-After, which has a number or a date."""
    text = response.headers.get("Retry-After", "")
    if text.isascii() and text.isdigit():
        return float(text)
    date = parsedate_tz(text)
    if date is None or not 1970 <= date[0] <= 9999:
        return None
    return max(0.0, mktime_tz(date) - time.time())
