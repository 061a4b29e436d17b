"""Two services without access to the database: shipping receives whole orders, and the mailer works on a queue."""

import json
import threading
import time
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any
from urllib.parse import quote
from urllib.request import Request, urlopen

API = "http://127.0.0.1:8080/v1"

# The last message for each carrier and order. A real service stores them in its own database.
latest: dict[tuple[str, str], dict[str, Any]] = {}


class Shipping(BaseHTTPRequestHandler):
    """Keeps a copy of the orders, and never calls back. The path of a webhook names the carrier."""

    def do_POST(self) -> None:
        """Store an order or its removal. A message can be repeated, so only a higher version counts."""
        event = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        carrier, data = self.path[1:], event["data"]
        if event["type"] == "gap":  # all orders follow
            for key in [key for key in latest if key[0] == carrier]:
                del latest[key]
        else:
            key = (carrier, data["id"])
            if key not in latest or int(data["version"]) > int(latest[key]["version"]):
                latest[key] = data
        self.send_response(204)
        self.end_headers()

    def do_GET(self) -> None:
        """List the parcels."""
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; charset=utf-8")
        self.end_headers()
        for (carrier, name), data in sorted(latest.items()):
            if order := data.get("document"):
                line = f"{carrier}: {name}, {order['product']['name']} to {order['customer']['address']}\n"
                self.wfile.write(line.encode())

    def log_request(self, code: int | str = "-", size: int | str = "-") -> None:
        """Log only errors."""


def call(path: str, body: dict[str, Any] | None = None) -> Any:
    """Send a request to Lanternist: POST with a body, and otherwise GET."""
    data = None if body is None else json.dumps(body).encode()
    with urlopen(Request(API + path, data, {"Content-Type": "application/json"}), timeout=30) as answer:
        return json.load(answer)


def send_receipt(message: dict[str, Any]) -> None:
    """Read the order that a message names, and acknowledge or return the message."""
    event, lease = message["event"], {"lease_ids": [message["lease_id"]]}
    order = call(f"/views/orders/{quote(event['subject'], safe='')}?min_version={event['offset']}&wait=10s")
    if email := order["customer"]["email"]:
        print(f"mailer: receipt for {event['subject']} to {email}")
        call("/queues/receipts/ack", lease)
    else:
        call("/queues/receipts/nack", {**lease, "delay": "100ms", "reason": "the customer has no email address"})


def main() -> None:
    """Run both services."""
    threading.Thread(target=HTTPServer(("127.0.0.1", 8091), Shipping).serve_forever, daemon=True).start()
    while True:
        try:
            for message in call("/queues/receipts/pull?wait=10s", {})["messages"]:
                send_receipt(message)
        except OSError as error:  # a message returns when its lease ends
            print(f"mailer: waiting for Lanternist: {error}")
            time.sleep(1)


if __name__ == "__main__":
    main()
