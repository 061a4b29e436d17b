/** Selects the token of what was written, as the column `token`. */
export const tokenQuery =
  "SELECT coalesce('xid:' || pg_current_xact_id_if_assigned(), CASE current_setting('synchronous_commit') " +
  "WHEN 'off' THEN pg_current_wal_insert_lsn() ELSE pg_current_wal_flush_lsn() END::text) AS token";

/**
 * Returns a token for `wrote`. Call it after the last write, inside the transaction or after the commit.
 * `db` is the client of node-postgres that has written. After the commit, its pool works, too.
 */
export async function positionToken(db: { query(sql: string): Promise<{ rows: { token?: unknown }[] }> }): Promise<string> {
  const token = (await db.query(tokenQuery)).rows[0]?.token;
  if (typeof token !== "string") throw new TypeError("the query has returned no row with a column token");
  return token;
}
