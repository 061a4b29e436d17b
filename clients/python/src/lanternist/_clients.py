"""The clients, and the sessions that share their connections."""

from collections.abc import Mapping
from typing import Any, Literal, Self

import httpx

from ._blocking import View
from ._caller import Caller, Settings
from ._filters import Filter, Value
from ._fork import Pool
from ._reads import AsyncView
from ._spec import ViewSpec
from ._transport import AsyncCredential, AsyncTransport, BlockingTransport, Credential

_TIMEOUT = 15.0  # seconds; longer than the daemon's default for http.read_timeout
_RETRY_FOR = 5.0
# Each live query keeps a connection, so a limit on connections would let them block all reads.
_LIMITS = httpx.Limits(max_connections=None, max_keepalive_connections=100)


class _Writes:
    """The tokens of a session."""

    def __init__(self, caller: Caller) -> None:
        self._caller = caller

    def wrote(self, *tokens: str) -> None:
        """Make all later reads reflect these writes. A token is a position, or xid: and a transaction's id."""
        for token in tokens:
            self._caller.tokens.add(token)

    @property
    def position(self) -> str | None:
        """The newest position from a write or an answer."""
        return self._caller.tokens.position()

    @property
    def tokens(self) -> list[str]:
        """All tokens that the next read must reflect. Pass them to wrote to continue in another session."""
        return self._caller.tokens.all()

    def forget(self) -> None:
        """Drop all tokens. Later reads do not wait, and may return older documents."""
        self._caller.tokens.clear()


class Session(_Writes):
    """One caller: a credential, and the tokens of its writes. Safe for threads."""

    def __init__(self, caller: Caller, pool: Pool[httpx.Client]) -> None:
        super().__init__(caller)
        self._pool = pool

    def view[
        Document = dict[str, Any],
        LookupT = Mapping[str, Value],
        FilterT = Filter,
        FieldT: str = str,
        SortT: str = str,
    ](
        self, view: ViewSpec[Document, LookupT, FilterT, FieldT, SortT] | str, *, wait: float | None = None
    ) -> View[Document, LookupT, FilterT, FieldT, SortT]:
        """Return a view, by its generated ViewSpec or its name. wait replaces that of the client."""
        return View(self._caller.waiting(wait), _spec_of(view), self._pool)


class AsyncSession(_Writes):
    """One caller: a credential, and the tokens of its writes. Any number of tasks may use it."""

    def view[
        Document = dict[str, Any],
        LookupT = Mapping[str, Value],
        FilterT = Filter,
        FieldT: str = str,
        SortT: str = str,
    ](
        self, view: ViewSpec[Document, LookupT, FilterT, FieldT, SortT] | str, *, wait: float | None = None
    ) -> AsyncView[Document, LookupT, FilterT, FieldT, SortT]:
        """Return a view, by its generated ViewSpec or its name. wait replaces that of the client."""
        return AsyncView(self._caller.waiting(wait), _spec_of(view))


class Lanternist(Session):
    """A blocking client: a pool of connections, and a first session on it. A forked process opens its own connections.

    Args:
        url: The address of the API, with http.prefix if the daemon has one.
        token: A key or JWT, or a function that returns one. The function is called for each request, and once more
            after a 401. If it has the parameter refresh, that is then true.
        wait: The seconds that the daemon may wait until a view has the session's writes. Default: the daemon's, 2.
        timeout: The seconds that connecting may take, and that an answer may take beyond wait.
        retry_for: The seconds that one request may sleep in total, after answers 429 and 503 with Retry-After.
        wait_for: With "writes", reads wait only for the tokens of wrote, and not for the positions of answers.
        http: A pool of your own, for TLS settings or a proxy. close leaves it open.
    """

    def __init__(
        self,
        url: str,
        token: Credential = None,
        *,
        wait: float | None = None,
        timeout: float = _TIMEOUT,
        retry_for: float = _RETRY_FOR,
        wait_for: Literal["all", "writes"] = "all",
        http: httpx.Client | None = None,
    ) -> None:
        settings = Settings(url, wait, timeout, retry_for, wait_for)
        self._owns_pool = http is None
        pool = Pool.of(http or httpx.Client(limits=_LIMITS))
        super().__init__(Caller.new(settings, BlockingTransport(pool), token), pool)

    def session(self, token: Credential) -> Session:
        """Return a session with its own credential and no tokens. It costs no request, and needs no closing."""
        return Session(Caller.new(self._caller.settings, self._caller.transport, token), self._pool)

    def close(self) -> None:
        """Close the connections of all sessions. Close live queries first."""
        if self._owns_pool:
            self._pool.http.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class AsyncLanternist(AsyncSession):
    """A client for asyncio. It takes the arguments of Lanternist; token may also be a coroutine function."""

    def __init__(
        self,
        url: str,
        token: AsyncCredential = None,
        *,
        wait: float | None = None,
        timeout: float = _TIMEOUT,
        retry_for: float = _RETRY_FOR,
        wait_for: Literal["all", "writes"] = "all",
        http: httpx.AsyncClient | None = None,
    ) -> None:
        settings = Settings(url, wait, timeout, retry_for, wait_for)
        self._owns_pool = http is None
        self._pool = Pool.of(http or httpx.AsyncClient(limits=_LIMITS))
        super().__init__(Caller.new(settings, AsyncTransport(self._pool), token))

    def session(self, token: AsyncCredential) -> AsyncSession:
        """Return a session with its own credential and no tokens. It costs no request, and needs no closing."""
        return AsyncSession(Caller.new(self._caller.settings, self._caller.transport, token))

    async def aclose(self) -> None:
        """Close the connections of all sessions. Close live queries first."""
        if self._owns_pool:
            await self._pool.http.aclose()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()


def _spec_of(view: ViewSpec[Any, Any, Any, Any, Any] | str) -> ViewSpec[Any, Any, Any, Any, Any]:
    if isinstance(view, str):
        return ViewSpec(view)
    if not isinstance(view, ViewSpec):
        raise TypeError(f"view: want a name, or a generated constant such as ORDERS, not {view!r}")
    return view
