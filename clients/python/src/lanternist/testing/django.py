"""Fixtures for pytest-django. To use them, add "lanternist.testing.django" to pytest_plugins in conftest.py."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Any
from urllib.parse import quote, urlencode

import pytest
from django.db import connection

from .._clients import Lanternist
from .._position import position_token
from . import Daemon, Options, start
from .pytest import lanternist_options

__all__ = ["database_url", "lanternist", "lanternist_daemon", "lanternist_options", "position"]

_OPTIONS = ("service", "passfile", "sslmode", "sslrootcert", "sslcert", "sslkey")


def database_url() -> str:
    """Return the URL of Django's default database. After the fixture django_db_setup, that is the test database."""
    settings = connection.settings_dict
    parameters = {name: settings[name.upper()] for name in ("host", "port", "user", "password")}
    parameters |= {name: settings["OPTIONS"].get(name) for name in _OPTIONS}
    query = urlencode({name: value for name, value in parameters.items() if value}, quote_via=quote)
    return f"postgres:///{quote(settings['NAME'], safe='')}?{query}"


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
    options = replace(lanternist_options, env={"DATABASE_URL": database_url(), **lanternist_options.env})
    with start(options) as daemon, pytest.MonkeyPatch.context() as patch:
        with django_db_blocker.unblock(), connection.cursor() as cursor:
            cursor.execute("SELECT 1 FROM pg_publication WHERE pubname = %s", [daemon.schema])
            if cursor.fetchone() is None:
                raise RuntimeError("the daemon does not read the test database; set source.url to ${DATABASE_URL}")
        patch.setenv("LANTERNIST_URL", daemon.url)
        yield daemon


@pytest.fixture
def lanternist(lanternist_daemon: Daemon, transactional_db: None) -> Iterator[Lanternist]:
    """Make the test commit its writes, and return a client that sees no rows of earlier tests."""
    with lanternist_daemon.client() as client:
        client.wrote(position())
        yield client
