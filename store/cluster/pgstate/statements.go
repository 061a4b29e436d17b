package pgstate

import (
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"
)

// statements has the SQL of frequent requests, for one schema.
type statements struct {
	schema string // quoted

	held                  string // selects a row if duty $1 has term $2, and keeps that term until the transaction ends
	roster, beat          string
	swapFirst, swapNext   string
	get, apply            string
	listValues, listNames string
}

// changeControl follows a query named held. If that has a row, it stores the values $4 under the keys $3, and deletes
// the keys $5. The statement selects the row of held.
const changeControl = `,
put AS (INSERT INTO @.control SELECT change.* FROM held, unnest($3::bytea[], $4::bytea[]) AS change
        ON CONFLICT (key) DO UPDATE SET value = excluded.value),
removed AS (DELETE FROM @.control WHERE key = ANY ($5::bytea[]) AND EXISTS (SELECT FROM held))
SELECT FROM held`

func newStatements(schema string) statements {
	s := statements{schema: pgx.Identifier{schema}.Sanitize()}
	const held = `SELECT FROM @.duties WHERE name = $1 AND term = $2 FOR SHARE`
	s.held = s.in(held)
	s.roster = s.in(`SELECT name, term, node, instance, next, NULL::bytea FROM @.duties
		UNION ALL SELECT name, 0, '', '', '', heartbeat FROM @.nodes ORDER BY 1`)
	s.beat = s.in(`INSERT INTO @.nodes VALUES ($1, $2) ON CONFLICT (name) DO UPDATE SET heartbeat = excluded.heartbeat`)
	s.swapFirst = s.in(`WITH held AS (INSERT INTO @.duties SELECT $1, $6, $7, $8, $9 WHERE $2::bigint = 0
		ON CONFLICT DO NOTHING RETURNING 1)` + changeControl)
	s.swapNext = s.in(`WITH held AS (UPDATE @.duties SET term = $6, node = $7, instance = $8, next = $9
		WHERE name = $1 AND term = $2 RETURNING 1)` + changeControl)
	s.get = s.in(`SELECT value FROM @.control WHERE key = $1`)
	s.apply = s.in(`WITH held AS (` + held + `)` + changeControl)
	s.listNames = s.in(`SELECT key, NULL::bytea, count(*) OVER () FROM
		(SELECT key FROM @.control WHERE key >= $1 AND key < $2 ORDER BY key LIMIT $3) AS page ORDER BY key`)
	s.listValues = s.in(`SELECT key, value, found FROM
		(SELECT key, value, count(*) OVER () AS found, sum(octet_length(value)) OVER (ORDER BY key) - octet_length(value) AS before FROM
			(SELECT key, value FROM @.control WHERE key >= $1 AND key < $2 ORDER BY key LIMIT $3) AS page) AS sized
		WHERE before < ` + strconv.Itoa(pageBytes) + ` ORDER BY key`)
	return s
}

// in replaces each @ by the schema.
func (s *statements) in(sql string) string { return strings.ReplaceAll(sql, "@", s.schema) }

// on replaces each @ by the schema, and each # by the first sequence of a journal table.
func (s *statements) on(first uint64, sql string) string {
	return s.in(strings.ReplaceAll(sql, "#", strconv.FormatUint(first, 10)))
}
