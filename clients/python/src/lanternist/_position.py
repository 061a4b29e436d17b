"""Asks Postgres for the token of a write."""

from collections.abc import Mapping
from typing import Any

TOKEN_QUERY = (
    "SELECT coalesce('xid:' || pg_current_xact_id_if_assigned(), CASE current_setting('synchronous_commit') "
    "WHEN 'off' THEN pg_current_wal_insert_lsn() ELSE pg_current_wal_flush_lsn() END::text) AS token"
)


def position_token(cursor: Any) -> str:
    """Return a token for what was written, for the method wrote of a client.

    Call it after the last write, inside the transaction or after the commit. cursor is a blocking DB-API cursor of the
    connection that has written. With an asynchronous driver, select the value of TOKEN_QUERY instead.
    """
    cursor.execute(TOKEN_QUERY)
    row = cursor.fetchone()
    if isinstance(row, str):
        return row
    return str(row["token"] if isinstance(row, Mapping) else row[0])
