"""A temporary daemon for tests. The modules pytest and django have fixtures that use it."""

import os
import select
import subprocess
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field

from .._clients import Lanternist

__all__ = ["Daemon", "Options", "start"]

# This command ends at a line or at the end of its input, so the daemon also ends if this process is killed.
_COMMAND = 'printf "%s %s %s\\n" "$LANTERNIST_URL" "$LANTERNIST_SCHEMA" "$LANTERNIST_TOKEN"; read -r line'
_STOPPED = (0, 130)  # the exit codes after a line, and after Ctrl-C


@dataclass(frozen=True)
class Options:
    """How the daemon is started.

    Attributes:
        args: Flags of "lanternist dev", such as ["--config", "other.yaml"].
        env: Further variables for the configuration, such as the DATABASE_URL of this worker.
        program: The name or path of the program.
        timeout: The seconds that the start may take, and the stop.
    """

    args: Sequence[str] = ()
    env: Mapping[str, str] = field(default_factory=dict, repr=False)
    program: str = "lanternist"
    timeout: float = 60.0


@dataclass(frozen=True)
class Daemon:
    """A running daemon: its API, the schema of its views in Postgres, and its http.token."""

    url: str
    schema: str
    token: str | None = field(repr=False)

    def client(self) -> Lanternist:
        """Return a client whose reads wait long enough for a busy machine."""
        return Lanternist(self.url, self.token, wait=10)


@contextmanager
def start(options: Options | None = None) -> Iterator[Daemon]:
    """Run "lanternist dev", and wait until its views are ready. If it fails, a RuntimeError has its output."""
    options = options or Options()
    command = [options.program, "dev", *options.args, "--", "sh", "-c", _COMMAND]
    with tempfile.TemporaryFile("w+", encoding="utf-8") as log:
        try:
            process = subprocess.Popen(
                command, env={**os.environ, **options.env}, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log
            )
        except FileNotFoundError:
            raise RuntimeError(f"{options.program} was not found; add it to PATH, or set Options.program") from None
        with process:
            try:
                daemon = _await_ready(process, options.timeout)
                if daemon:
                    yield daemon
            finally:
                _stop(process, options.timeout)
        log.seek(0)
        if not daemon:
            raise RuntimeError(f"lanternist dev did not become ready:\n{log.read()}")
        if process.returncode not in _STOPPED:
            raise RuntimeError(f"lanternist dev ended with code {process.returncode}:\n{log.read()}")


def _await_ready(process: subprocess.Popen[bytes], timeout: float) -> Daemon | None:
    assert process.stdout is not None
    line = process.stdout.readline() if select.select([process.stdout], [], [], timeout)[0] else b""
    if not line:
        process.terminate()
        return None
    url, schema, token = line.decode().removesuffix("\n").split(" ", 2)
    return Daemon(url, schema, token or None)


def _stop(process: subprocess.Popen[bytes], timeout: float) -> None:
    try:
        process.communicate(b"\n", timeout)  # closing is not enough if a forked process has the pipe, too
    except subprocess.TimeoutExpired:
        process.kill()
