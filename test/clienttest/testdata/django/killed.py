"""A test without Django, whose process is killed."""

import os
import signal

from lanternist import Lanternist


def test_killed(lanternist: Lanternist) -> None:
    assert lanternist.view("brand").get(1) == {"name": "Brightly"}
    os.kill(os.getpid(), signal.SIGKILL)
