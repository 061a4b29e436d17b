"""Fixtures for pytest. To use them, add "lanternist.testing.pytest" to pytest_plugins in conftest.py."""

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from .._clients import Lanternist
from . import Daemon, Options, start


@pytest.fixture(scope="session")
def lanternist_options(pytestconfig: pytest.Config) -> Options:
    """Return how the daemon is started. Override it, also to start the daemon after a fixture that creates tables."""
    if os.environ.get("LANTERNIST_CONFIG") or Path("lanternist.yaml").exists():
        return Options()
    return Options(args=["--config", str(pytestconfig.rootpath / "lanternist.yaml")])


@pytest.fixture(scope="session")
def lanternist_daemon(lanternist_options: Options) -> Iterator[Daemon]:
    """Run a daemon for this worker, and set LANTERNIST_URL."""
    with start(lanternist_options) as daemon, pytest.MonkeyPatch.context() as patch:
        patch.setenv("LANTERNIST_URL", daemon.url)
        yield daemon


@pytest.fixture
def lanternist(lanternist_daemon: Daemon) -> Iterator[Lanternist]:
    """Return a new client of the daemon."""
    with lanternist_daemon.client() as client:
        yield client
