"""Fixtures for pytest-django. To use them, add "lanternist.testing.django" to pytest_plugins in conftest.py."""

from collections.abc import Iterator
from contextlib import ExitStack
from typing import Any

import pytest
from django.db import connection

from .._clients import Lanternist
from .._position import position_token
from ..django.testing import database_url, watch_test_database
from . import Daemon, Options
from .pytest import lanternist_options

__all__ = ["database_url", "lanternist", "lanternist_daemon", "lanternist_options", "position"]


def position() -> str:
    """Return a token for all that is committed. Pass it to the method wrote of a client."""
    if connection.in_atomic_block:
        raise RuntimeError(
            "Lanternist sees only committed rows, and this transaction is still open; call position() after the atomic "
            "block, in a test with the fixture lanternist or with django_db(transaction=True)"
        )
    with connection.cursor() as cursor:
        return position_token(cursor)


@pytest.fixture(scope="session")
def lanternist_daemon(django_db_setup: None, django_db_blocker: Any, lanternist_options: Options) -> Iterator[Daemon]:
    """Run a daemon on this worker's test database until that is dropped, and set LANTERNIST_URL."""
    with ExitStack() as stack:
        with django_db_blocker.unblock():
            daemon = stack.enter_context(watch_test_database(lanternist_options))
        yield daemon


@pytest.fixture
def lanternist(lanternist_daemon: Daemon, transactional_db: None) -> Iterator[Lanternist]:
    """Make the test commit its writes, and return a client that sees no rows of earlier tests."""
    with lanternist_daemon.client() as client:
        client.wrote(position())
        yield client
