"""The sessions of the application and of its users. All share the connections of one client."""

import time
from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import cache
from typing import Any

from django.core.exceptions import ImproperlyConfigured
from django.core.serializers.json import DjangoJSONEncoder
from django.http import HttpRequest
from django.utils.module_loading import import_string
from django.utils.timezone import get_current_timezone_name

from .._clients import Lanternist, Session
from .._tokens import Tokens
from .._transport import Credential
from ._settings import Settings, current
from ._writes import AllCommits, Writes, of_request

_JWT_SECONDS = 300


@cache
def _client(url: str, wait: float | None) -> Lanternist:
    return Lanternist(url, wait=wait)


def _session(settings: Settings, credential: Credential, tokens: Tokens) -> Session:
    client = _client(settings.url, settings.wait)
    caller = replace(client._caller, credential=credential, tokens=tokens, zone=get_current_timezone_name)
    return Session(caller, client._pool)


def application() -> Session:
    """Return a session with the credential TOKEN, which no access rule restricts.

    During a request, its reads reflect the writes of that request's user. Elsewhere they reflect all earlier commits.
    """
    settings = current()
    return _session(settings, settings.token, of_request.get() or AllCommits())


def _claims_required() -> Exception:
    error: Exception = ImproperlyConfigured(
        "the view has access rules, so request.lanternist needs CLAIMS in LANTERNIST; "
        "to read without the rules, use lanternist.django.application()"
    )
    return error


def of_user(request: HttpRequest, writes: Writes) -> Session:
    """Return the session of a request. Without CLAIMS, it reads with TOKEN, and only views without access rules."""
    settings = current()
    if settings.claims is None:
        session = _session(settings, settings.token, writes)
        return Session(replace(session._caller, claims_required=_claims_required), session._pool)
    import jwt  # the fixtures for pytest work without it

    claims_of: Callable[[HttpRequest], Mapping[str, Any]] = import_string(settings.claims)

    def credential() -> str:  # called for each read, because a login can change the user
        user = getattr(getattr(request, "user", None), "pk", None)
        claims = {"sub": "anonymous" if user is None else str(user), **claims_of(request)}
        claims |= {"iss": settings.issuer, "aud": settings.audience, "exp": int(time.time()) + _JWT_SECONDS}
        return jwt.encode(claims, settings.secret or "", json_encoder=DjangoJSONEncoder)

    return _session(settings, credential, writes)
