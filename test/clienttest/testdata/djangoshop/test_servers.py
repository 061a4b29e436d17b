"""Runs the project under real servers, beside a daemon."""

import socket
import subprocess
import sys
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor

import httpx


class ServerTest(unittest.TestCase):
    def test_gunicorn(self) -> None:
        self.check("gunicorn --preload --workers 2 --threads 2 --bind fd://{} django.core.wsgi:get_wsgi_application()")

    def test_uvicorn(self) -> None:
        self.check("uvicorn --factory --lifespan off --no-access-log --fd {} django.core.asgi:get_asgi_application")

    def check(self, command: str) -> None:
        with socket.create_server(("127.0.0.1", 0)) as listener:
            arguments = command.format(listener.fileno()).split()
            with subprocess.Popen([sys.executable, "-m", *arguments], pass_fds=[listener.fileno()]) as server:
                try:
                    with ThreadPoolExecutor(4) as users:
                        list(users.map(self.use, [f"http://127.0.0.1:{listener.getsockname()[1]}"] * 4))
                finally:
                    server.terminate()

    def use(self, url: str) -> None:
        with httpx.Client(base_url=url, timeout=60) as browser:
            self.assertNotIn("set-cookie", browser.get("/products/").raise_for_status().headers)
            for _ in range(5):
                name = uuid.uuid4().hex
                self.assertIn("lanternist_write", browser.post("/new/", data={"name": name, "brand": "Glow"}).cookies)
                self.assertIn(f"<h2>{name}</h2>", browser.get("/products/", params={"q": name}).text)
                answer = browser.post("/async/", data={"name": name})
                self.assertEqual(answer.json()["name"], name)
                self.assertIn("lanternist_write", answer.cookies)
