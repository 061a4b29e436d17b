"""Carries the token of a user's writes from one request to the next."""

from collections.abc import Callable
from typing import Any

from asgiref.sync import iscoroutinefunction, markcoroutinefunction, sync_to_async
from django.db import Error
from django.http import HttpRequest, HttpResponseBase

from .._caller import log
from ._sessions import of_user
from ._settings import current
from ._writes import Writes, of_request

_COOKIE = "lanternist_write"
_COOKIE_SECONDS = 300


class Middleware:
    """Sets request.lanternist. After a request that has written, it puts a token into a signed cookie."""

    sync_capable = async_capable = True

    def __init__(self, get_response: Callable[[HttpRequest], Any]) -> None:
        current()  # wrong settings stop the start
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
