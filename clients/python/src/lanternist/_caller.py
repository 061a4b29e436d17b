"""Sends the requests of one session: its credential, its tokens, and the rules for repeating a request."""

import inspect
import logging
import math
import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, Literal
from urllib.parse import quote

import httpx

from ._errors import NetworkError, ProtocolError, response_error, retry_after
from ._tokens import Tokens
from ._transport import AsyncCredential, Transport
from ._user import User, differences, user_of

log = logging.getLogger("lanternist")

POSITION = "Lanternist-Position"
_AS_OF = "Lanternist-As-Of"

_DAEMON_WAIT = 2.0  # seconds that the daemon waits for a token by default
_RETRY_DELAY_MIN = 0.1
_CREDENTIAL = re.compile(r"[ -~]+")
# The daemon may have closed an idle connection just as the request was sent.
_BROKEN_CONNECTION = (httpx.ReadError, httpx.WriteError, httpx.RemoteProtocolError)


@dataclass(frozen=True)
class Settings:
    """The address of the API, and times in seconds. Lanternist describes them."""

    url: str
    wait: float | None
    timeout: float
    retry_for: float
    wait_for: Literal["all", "writes"]

    def __post_init__(self) -> None:
        try:
            url = httpx.URL(self.url)
        except httpx.InvalidURL as error:
            raise ValueError(f"url: {error}") from error
        if url.scheme not in ("http", "https") or not url.host or url.userinfo or "?" in self.url or "#" in self.url:
            raise ValueError("url: want one such as https://api.example or http://localhost:8080/prefix")
        check_seconds("wait", self.wait or 0)
        check_seconds("timeout", self.timeout, zero=False)
        check_seconds("retry_for", self.retry_for)
        if self.wait_for not in ("all", "writes"):
            raise ValueError('wait_for: want "all" or "writes"')


def check_seconds(name: str, seconds: float, *, zero: bool = True) -> None:
    """Raise ValueError unless seconds is a usable time."""
    if not math.isfinite(seconds) or seconds < 0 or (seconds == 0 and not zero):
        raise ValueError(f"{name}: want a finite number of seconds, {'0 or more' if zero else 'more than 0'}")


def path(*segments: str) -> str:
    """Return the path of the API with these segments."""
    if "" in segments:
        raise ValueError("an empty name or id cannot be part of a URL")
    # httpx would resolve the segments "." and "..".
    return "/v1/" + "/".join(quote(s, safe="") if s.strip(".") else "%2E" * len(s) for s in segments)


@dataclass(frozen=True)
class Call:
    """A request without its credential. It is a POST if it has a body. No call changes anything."""

    path: str
    query: Mapping[str, str | list[str]] = field(default_factory=dict)  # a list repeats its name
    body: Mapping[str, Any] | None = None
    headers: Mapping[str, str] = field(default_factory=dict)
    silence: float | None = None  # makes the answer a stream, which may be silent for this many seconds
    beside_token: Mapping[str, str | list[str]] = field(default_factory=dict)  # parameters that need a token
    refresh: bool = False  # the last credential has expired


class TokenFunctionError(NetworkError):
    """The token function of a live query has raised an exception."""

    def __init__(self, raised: Exception) -> None:
        super().__init__(f"the token function has raised {type(raised).__name__}")
        self.raised = raised


@dataclass(frozen=True)
class Caller:
    """The state of a session."""

    settings: Settings
    transport: Transport
    credential: AsyncCredential = field(repr=False)
    tokens: Tokens
    live: bool = False  # an exception of the token function becomes a TokenFunctionError
    zone: Callable[[], str] | None = None  # returns the time zone of a search that names none
    # Marks the requests as an end user's, and returns the exception for a view whose rules the credential would bypass.
    claims_required: Callable[[], Exception] | None = None

    @classmethod
    def new(cls, settings: Settings, transport: Transport, credential: AsyncCredential) -> Caller:
        """Return a caller without tokens."""
        return cls(settings, transport, credential, Tokens(only_writes=settings.wait_for == "writes"))

    def waiting(self, wait: float | None) -> Caller:
        """Return a caller with the same tokens that waits for another time."""
        return self if wait is None else replace(self, settings=replace(self.settings, wait=wait))

    async def read(self, view: str, call: Call, ids: Sequence[str] = ()) -> httpx.Response:
        """Send a call so that its answer reflects the session's tokens. ids are those that it reads."""

        def with_token(token: str | None) -> Call:
            if token is None:
                return call
            return replace(call, query={**call.query, "after": token, **self._wait(), **call.beside_token})

        await self._resolve(view, ids)
        return await self._send_with_position(with_token)

    async def sync(self, view: str, ids: Sequence[str]) -> httpx.Response:
        """Read some ids through the route sync, so that the answer reflects the session's tokens."""
        await self._resolve(view, ids)
        return await self._send_with_position(lambda token: self._sync_call(view, token or "0/0", ids))

    async def _resolve(self, view: str, ids: Sequence[str]) -> None:
        """Replace each transaction by a position."""
        for token in self.tokens.transactions():
            # With an id, the daemon may answer from its mirror instead of waiting for the sink.
            response = await self.send(self._sync_call(view, token, ids[:1]))
            if _AS_OF in response.headers:
                return
            if not self._record(response, token):
                if POSITION not in checked(response).headers:
                    raise ProtocolError(f"the answer has no header {POSITION}")
                self.tokens.reached(response.headers[POSITION], of_write=True)
                self.tokens.drop(token)

    async def _send_with_position(self, call: Callable[[str | None], Call]) -> httpx.Response:
        while True:
            token = self.tokens.position()
            response = await self.send(call(token))
            if _AS_OF in response.headers:  # a view as of a moment refuses later tokens, which other views still need
                return await self.send(call(None)) if response.status_code == 409 and token else response
            if not self._record(response, token):
                return response

    def _record(self, response: httpx.Response, token: str | None) -> bool:
        """Update the tokens from the answer to a request with token. Report whether to continue without the token."""
        status = response.status_code
        if status in (200, 404):
            self.tokens.reached(response.headers.get(POSITION))
        if token is None or status not in (409, 410, 422):
            return False
        problem = response_error(response)
        if status == 422:  # the application's mistake is raised, but only once
            if any(e.get("location") in ("body.token", "query.after") for e in problem.errors):
                self.tokens.drop(token)
            return False
        if problem.wanted is None:  # the problem is not about the token
            return False
        log.log(logging.WARNING if status == 410 else logging.INFO, "token %s dropped: %s", token, problem)
        self.tokens.drop(token)
        return True

    def _sync_call(self, view: str, token: str, ids: Sequence[str]) -> Call:
        return Call(path("views", view, "sync"), body={"token": token, "ids": list(ids), **self._wait()})

    def _wait(self) -> dict[str, str]:
        return {} if self.settings.wait is None else {"wait": f"{math.ceil(self.settings.wait * 1000)}ms"}

    async def send(self, call: Call) -> httpx.Response:
        """Return the last answer to a call. It repeats the call after a 401, a 429, a 503 or a broken connection."""
        credential = await self._credential(refresh=call.refresh)
        renewed, reconnected = call.refresh, False
        patience = self.settings.retry_for
        while True:
            try:
                response = await self.transport.send(self._request(call, credential), stream=call.silence is not None)
            except httpx.InvalidURL as error:
                raise ValueError(f"the request is too long for a URL: {error}") from error
            except httpx.HTTPError as error:
                if reconnected or not isinstance(error, _BROKEN_CONNECTION):
                    raise network_error(error) from error
                reconnected = True
                continue
            if self.claims_required and response.is_error and response_error(response).code == "claims_required":
                raise self.claims_required()
            if response.status_code == 401 and not renewed:
                refused, credential, renewed = credential, await self._credential(refresh=True), True
                if credential != refused:
                    continue
            delay = retry_after(response) if response.status_code in (429, 503) else None
            if delay is None or (delay := max(delay, _RETRY_DELAY_MIN)) > patience:
                return response
            patience -= delay
            await self.transport.sleep(delay)

    async def has_left(self, user: User) -> bool:
        """Report whether the credential now is another user's. A claim that differs at each call does not count."""
        if not callable(self.credential):
            return False
        now = user_of(await self._credential())
        changed = differences(user, now)
        return bool(changed and changed - differences(now, user_of(await self._credential())))

    async def _credential(self, *, refresh: bool = False) -> str | None:
        source = self.credential
        credential = await self._ask(source, refresh) if callable(source) else source
        if credential is None:
            return None
        if not isinstance(credential, str):
            raise TypeError(f"token: want a key or JWT as text, not {type(credential).__name__}")
        if not _CREDENTIAL.fullmatch(credential := credential.strip()):  # the error of httpx would show the secret
            raise ValueError("token: want a key or JWT, in printable ASCII")
        return credential

    async def _ask(self, source: Callable[..., object], refresh: bool) -> object:
        try:
            return await self.transport.result(source(refresh=refresh) if _takes_refresh(source) else source())
        except Exception as error:
            if self.live:
                raise TokenFunctionError(error) from error
            raise

    def _request(self, call: Call, credential: str | None) -> httpx.Request:
        wait = _DAEMON_WAIT if self.settings.wait is None else self.settings.wait
        request = self.transport.http.build_request(
            "GET" if call.body is None else "POST",
            self.settings.url.rstrip("/") + call.path,
            params=call.query,
            json=call.body,
            headers=call.headers,
            timeout=httpx.Timeout(self.settings.timeout, read=call.silence or wait + self.settings.timeout),
        )
        request.headers.pop("Authorization", None)  # that of a shared pool is not this session's
        if credential is not None:
            request.headers["Authorization"] = "Bearer " + credential
        if self.claims_required:
            request.headers["Lanternist-End-User"] = "true"
        return request


def _takes_refresh(source: Callable[..., object]) -> bool:
    """Report whether a function has the parameter refresh. With a default other than False, it means something else."""
    try:
        found = inspect.signature(source).parameters.get("refresh")
    except TypeError, ValueError:  # some built-in functions have no signature
        return False
    if found is None or found.kind not in (found.POSITIONAL_OR_KEYWORD, found.KEYWORD_ONLY):
        return False
    return found.default is found.empty or found.default is False


def checked(response: httpx.Response) -> httpx.Response:
    """Return an answer with status 200, and raise the error of any other."""
    if response.status_code != 200:
        raise response_error(response)
    return response


def network_error(error: httpx.HTTPError) -> NetworkError:
    """Return the exception for one of httpx."""
    return NetworkError(f"the request has failed: {type(error).__name__}: {error}".removesuffix(": "))
