"""Carries the token of a user's writes from one request to the next."""

from collections.abc import Callable
from importlib.util import find_spec
from typing import Any

from asgiref.sync import iscoroutinefunction, markcoroutinefunction, sync_to_async
from django.core.exceptions import BadRequest, ImproperlyConfigured
from django.db import Error
from django.http import HttpRequest, HttpResponse, HttpResponseBase

from .._caller import log
from .._errors import InvalidError, NetworkError, RateLimitedError, StaleError, UnavailableError
from ._sessions import of_user
from ._settings import current
from ._writes import Writes, of_request

_COOKIE = "lanternist_write"
_COOKIE_SECONDS = 300


class Middleware:
    """Sets request.lanternist. After a request that has written, it puts a token into a signed cookie."""

    sync_capable = async_capable = True

    def __init__(self, get_response: Callable[[HttpRequest], Any]) -> None:
        if current().claims is not None and find_spec("jwt") is None:  # wrong settings stop the start
            raise ImproperlyConfigured("CLAIMS of LANTERNIST needs PyJWT; install the client with its extra [django]")
        self._get_response = get_response
        if iscoroutinefunction(get_response):
            markcoroutinefunction(self)

    def __call__(self, request: HttpRequest) -> Any:
        writes = Writes()
        if token := request.get_signed_cookie(_COOKIE, default=None, max_age=_COOKIE_SECONDS):
            writes.add(token)
        request.lanternist = of_user(request, writes)
        if iscoroutinefunction(self):
            return self._call_async(request, writes)
        with of_request.set(writes):
            response = self._get_response(request)
        _finish(writes)
        return _with_cookie(request, response, writes.token)

    def process_exception(self, request: HttpRequest, error: Exception) -> HttpResponse | None:
        """Answer 400 if a view has not caught a refused search, and 503 if its read can succeed later."""
        if isinstance(error, InvalidError):
            raise BadRequest(str(error)) from error
        if not isinstance(error, NetworkError | RateLimitedError | StaleError | UnavailableError):
            return None
        log.error("read for %s has failed", request.path, exc_info=error)
        return HttpResponse("Service unavailable. Try again.", "text/plain", status=503, headers={"Retry-After": "1"})

    async def _call_async(self, request: HttpRequest, writes: Writes) -> HttpResponseBase:
        with of_request.set(writes):
            response = await self._get_response(request)
        if writes.uncovered:
            await sync_to_async(_finish)(writes)
        return _with_cookie(request, response, writes.token)


def _finish(writes: Writes) -> None:
    try:
        writes.finish()
    except Error:  # a 500 would make the user repeat a write that is committed
        log.exception("token of a write not taken; the user's next reads may not reflect it")


def _with_cookie(request: HttpRequest, response: HttpResponseBase, token: str | None) -> HttpResponseBase:
    if token:
        response.set_signed_cookie(
            _COOKIE, token, max_age=_COOKIE_SECONDS, secure=request.is_secure(), httponly=True, samesite="Lax"
        )
    return response
