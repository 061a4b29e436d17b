package cdc

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// catalogStamp detects changes of the catalog at a small part of the cost of reading it. The zero value reports a change.
type catalogStamp struct {
	conn     *pgx.Conn // another connection may lead to another server
	snapshot string    // changes whenever a writing transaction ends on the server
	moment   Moment    // of the last call
	settler  settler
	digest   string // see digestQuery
	reads    int    // full reads that the caller has completed since the digest changed
}

// readsPerChange is how many full reads follow a change. The first read may see a further change that is undone before
// the next check. The digest never shows such a change, so a second read is needed.
const readsPerChange = 2

// unchanged reports whether the result of the caller's last full read is still valid. parts has the rows of the
// catalog on which that result depends.
func (s *catalogStamp) unchanged(ctx context.Context, conn *pgx.Conn, parts []catalogRows) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, catalogTimeout)
	defer cancel()
	if s.conn != conn {
		*s = catalogStamp{conn: conn}
	}
	version, err := serverVersion(conn.PgConn())
	if err != nil {
		return false, err
	}
	digest := s.digest
	err = conn.QueryRow(ctx, `SELECT `+momentColumns+` FROM pg_current_snapshot() s`).Scan(s.moment.targets()...)
	if err == nil && s.moment.snapshot != s.snapshot {
		err = conn.QueryRow(ctx, digestQuery(version, parts)).Scan(&digest)
	}
	if err != nil {
		return false, fmt.Errorf("look for changes of the catalog: %w", err)
	}
	if digest != s.digest {
		s.reads = 0
	}
	s.settler.settle(&s.moment)
	s.snapshot, s.digest = s.moment.snapshot, digest
	return s.reads >= readsPerChange, nil
}

// digestQuery returns a query whose result changes with every row of the parts. A row that is written gets a new xmin;
// VACUUM and ANALYZE change none. Temporary tables are left out, because some applications create them all the time.
func digestQuery(version int, parts []catalogRows) string {
	sql := `WITH tables AS (SELECT oid, xmin FROM pg_class WHERE relkind IN ('r', 'p', 'f', 'c', 'v') AND relpersistence <> 't'),
		     schemas AS (SELECT oid, xmin FROM pg_namespace WHERE nspname NOT LIKE 'pg\_%temp\_%')
		SELECT ROW((SELECT ROW(rolsuper, rolinherit) FROM pg_roles WHERE rolname = current_user)`
	for _, rows := range parts {
		if version >= rows.since {
			sql += `, (SELECT sum(hashtextextended(xmin::text, n)) FROM (SELECT xmin, count(*) AS n FROM ` + rows.all + ` GROUP BY xmin) x)`
		}
	}
	return sql + `)::text`
}
