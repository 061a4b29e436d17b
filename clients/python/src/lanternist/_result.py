"""Builds the results of a live query from its events."""

from typing import Any

from ._errors import NetworkError
from ._json import decode_object
from ._spec import ViewSpec
from ._sse import Event


class Result[Document]:
    """The result as of the last whole batch, and the changes of the next one."""

    def __init__(self, spec: ViewSpec[Document, Any, Any, Any, Any], *, ordered: bool) -> None:
        self._spec = spec
        self._ordered = ordered  # by the daemon; otherwise by id
        self.documents: dict[str, Document] | None = None  # None before the first batch
        self.event_id: str | None = None
        self._ids: list[str] | None = None  # of the batch's start or order
        self._changes: dict[str, Document | None] = {}

    def discard(self) -> None:
        """Forget the unfinished batch."""
        self._ids, self._changes = None, {}

    def clear(self) -> bool:
        """Drop all documents. Report whether there were any."""
        self.event_id = None
        if not self.documents:
            return False
        self.documents = {}
        return True

    def collect(self, event: Event) -> None:
        """Add an event to the batch. It ignores unknown events."""
        if event.name == "start":
            self._ids, self._changes = decode_object(event.data, "ids")["ids"], {}
        elif event.name == "order":
            self._ids = decode_object(event.data, "ids")["ids"]
        elif event.name == "put":
            put = decode_object(event.data, "id", "document")
            self._changes[put["id"]] = self._spec.document(put["document"])
        elif event.name == "remove":
            self._changes[decode_object(event.data, "id")["id"]] = None

    def commit(self, event_id: str | None) -> dict[str, Document] | None:
        """Apply the batch. Return a copy of the result, unless it is unchanged."""
        old, ids, changes = self.documents, self._ids, self._changes
        self.discard()
        merged = {**(old or {}), **changes}
        if ids is not None and ids - merged.keys():  # possible after a crash of the daemon
            self.event_id = None
            raise NetworkError("the stream has listed a document without sending it")
        self.event_id = event_id
        if old is not None and not changes and ids is None:
            return None
        members = list(merged) if ids is None else ids
        order = members if self._ordered else sorted(members)
        self.documents = {id: document for id in order if (document := merged[id]) is not None}
        if ids is not None and old is not None and list(self.documents.items()) == list(old.items()):
            return None  # a reconnection has sent the same documents again
        return dict(self.documents)
