"""A test runner and a base class for manage.py test."""

import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from typing import Any
from unittest.mock import patch
from urllib.parse import quote, urlencode

from django.db import connections
from django.test import TransactionTestCase
from django.test.runner import DiscoverRunner

from .._clients import Session
from ..testing import Daemon, Options, start
from ._sessions import application
from ._settings import current
from ._writes import Writes

__all__ = ["Runner", "TestCase"]

_OPTIONS = ("service", "passfile", "sslmode", "sslrootcert", "sslcert", "sslkey")


def database_url() -> str:
    """Return the URL of the database that Lanternist reads. During tests, that is the test database."""
    settings = connections[current().database].settings_dict
    parameters = {name: settings[name.upper()] for name in ("host", "port", "user", "password")}
    parameters |= {name: settings["OPTIONS"].get(name) for name in _OPTIONS}
    query = urlencode({name: value for name, value in parameters.items() if value}, quote_via=quote)
    return f"postgres:///{quote(settings['NAME'], safe='')}?{query}"


@contextmanager
def watch_test_database(options: Options) -> Iterator[Daemon]:
    """Run a daemon on the test database, and set LANTERNIST_URL. Reads of requests then reflect all commits."""
    with start(replace(options, env={"DATABASE_URL": database_url(), **options.env})) as daemon:
        with connections[current().database].cursor() as cursor:
            cursor.execute("SELECT 1 FROM pg_publication WHERE pubname = %s", [daemon.schema])
            if cursor.fetchone() is None:
                raise RuntimeError("the daemon does not read the test database; set source.url to ${DATABASE_URL}")
        variables = {"LANTERNIST_URL": daemon.url} | ({"LANTERNIST_TOKEN": daemon.token} if daemon.token else {})
        with patch.dict(os.environ, variables), patch.object(Writes, "in_test", True):
            yield daemon


class Runner(DiscoverRunner):  # type: ignore[misc]
    """Runs the tests beside a daemon that reads the test database. A subclass may change options."""

    options = Options()

    def run_suite(self, suite: Any, **arguments: Any) -> Any:
        """Run the tests. If none of them uses the database, Django has created no test database."""
        with ExitStack() as stack:
            if current().database in self.get_databases(suite):
                if self.parallel > 1:
                    raise RuntimeError("one daemon reads one database; leave out --parallel, or use pytest-xdist")
                stack.enter_context(watch_test_database(self.options))
            return super().run_suite(suite, **arguments)


class TestCase(TransactionTestCase):  # type: ignore[misc]
    """A test that commits its writes. Each read, also in a request of self.client, waits until the view has them."""

    @property
    def lanternist(self) -> Session:
        """A session with the credential of the application."""
        return application()

    @classmethod
    def setUpClass(cls) -> None:
        """Refuse to read the views of another database."""
        if not Writes.in_test:
            raise RuntimeError("no daemon reads the test database; set TEST_RUNNER to lanternist.django.testing.Runner")
        super().setUpClass()
