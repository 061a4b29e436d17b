"""Notices the writes of a request, and takes their token when it is needed."""

import re
from collections.abc import Callable
from contextvars import ContextVar
from typing import Any, ClassVar, override

from django.core.signals import request_started
from django.db import connections
from django.dispatch import receiver

from .._position import TOKEN_QUERY
from .._tokens import Tokens
from ._settings import current

# With the id of its open transaction, a read would wait for itself.
_POSITION_QUERY = TOKEN_QUERY.replace("pg_current_xact_id_if_assigned()", "NULL")
_READ = re.compile(r"[\s(]*(SELECT|SAVEPOINT|RELEASE|ROLLBACK|SET|SHOW)\b", re.IGNORECASE)


class AllCommits(Tokens):
    """Tokens that cover all that was committed before each read. That costs a query for each."""

    def needs_position(self) -> bool:
        """Report whether a commit may be newer than the tokens."""
        return True

    def take_position(self) -> str:
        """Add and return a token for all that is committed."""
        with connections[current().database].cursor() as cursor:
            cursor.execute(_POSITION_QUERY)
            token: str = cursor.fetchone()[0]
        self.add(token)
        return token

    def _update(self) -> None:
        connection = connections[current().database]
        if any(block._from_testcase for block in connection.atomic_blocks):
            raise RuntimeError(
                "Lanternist sees only committed rows, and django.test.TestCase never commits; derive the test from "
                "lanternist.django.testing.TestCase, or give it the pytest fixture lanternist"
            )
        if self.needs_position() and not connection.needs_rollback:
            self.take_position()

    @override
    def transactions(self) -> list[str]:
        self._update()  # each read asks for these first
        return super().transactions()

    @override
    def all(self) -> list[str]:
        self._update()
        return super().all()


class Writes(AllCommits):
    """The tokens of a request. They cover its own writes, and those that its cookie names."""

    in_test: ClassVar[bool] = False  # a test also writes outside its requests

    def __init__(self) -> None:
        super().__init__()
        self.uncovered = False  # no token covers the last write yet
        self.token: str | None = None  # of the request's own writes

    @override
    def needs_position(self) -> bool:
        return self.uncovered or self.in_test

    @override
    def take_position(self) -> str:
        token = super().take_position()
        if self.uncovered and connections[current().database].get_autocommit():
            self.uncovered, self.token = False, token
        return token

    def finish(self) -> None:
        """Take the token of the last writes, unless their transaction is still open, as it is in a TestCase."""
        connection = connections[current().database]
        if self.uncovered and not connection.in_atomic_block:
            self.token = self.take_position()


of_request: ContextVar[Writes | None] = ContextVar("lanternist_writes", default=None)


def wrote() -> None:
    """Report a write that the middleware cannot see, such as a SELECT of a function that writes."""
    if writes := of_request.get():
        writes.uncovered = True


def _notice(execute: Callable[..., object], sql: object, *arguments: Any) -> object:
    if not isinstance(sql, str) or not _READ.match(sql):
        wrote()
    return execute(sql, *arguments)


@receiver(request_started)  # type: ignore[untyped-decorator]
def _watch(**_: object) -> None:
    """Watch the connection of the thread that runs the request's queries. With ASGI, the middleware runs in another."""
    wrappers = connections[current().database].execute_wrappers
    if _notice not in wrappers:
        wrappers.insert(0, _notice)  # an open execute_wrapper removes the last one
