package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/test/devstack"
)

// copyTables changes two tables at random. They have few keys, so that the changes of a row follow each other closely.
type copyTables struct {
	t      *testing.T
	conn   *pgx.Conn
	random *rand.Rand
	n      int // the last value of the column n
}

func newCopyTables(t *testing.T, database *devstack.Database, random *rand.Rand) *copyTables {
	database.Exec(
		"CREATE TABLE parts (id int PRIMARY KEY, owner text NOT NULL, n int, note text)",
		"CREATE TABLE lines (shop text, id int, owner text NOT NULL, n int, note text, PRIMARY KEY (shop, id))",
		"ALTER TABLE parts ALTER note SET STORAGE EXTERNAL", "ALTER TABLE lines ALTER note SET STORAGE EXTERNAL",
	)
	conn := database.Conn(t.Context())
	t.Cleanup(func() { check(t, conn.Close(context.WithoutCancel(t.Context()))) })
	return &copyTables{t: t, conn: conn, random: random}
}

// commit runs a transaction of some changes.
func (c *copyTables) commit() {
	sql := "BEGIN;"
	for range oneOf(c.random, 1, 1, 2, 4, 10) {
		sql += c.statement() + ";"
	}
	_, err := c.conn.Exec(c.t.Context(), sql+oneOf(c.random, "COMMIT", "COMMIT", "COMMIT", "COMMIT", "COMMIT", "COMMIT", "ROLLBACK"))
	check(c.t, err)
}

// statement returns SQL that changes a table, or nothing if its rows do not allow that.
func (c *copyTables) statement() string {
	table, columns := "parts", "id"
	key := func() string { return fmt.Sprint(c.random.IntN(8)) }
	if c.random.IntN(2) == 0 {
		table, columns = "lines", "shop, id"
		key = func() string { return fmt.Sprintf("'%s', %d", oneOf(c.random, "a", "a,1", "ü /*"), c.random.IntN(3)) }
	}
	c.n++
	one, other, owner := key(), key(), fmt.Sprintf("'owner-%d'", c.random.IntN(5))
	note := oneOf(c.random, "NULL", "'short'", fmt.Sprintf("repeat('%d ', 1500)", c.n)) // the last is TOASTed
	where := fmt.Sprintf(" WHERE (%s) = (%s)", columns, one)
	insert := fmt.Sprintf("INSERT INTO %s VALUES (%s, %s, %d, %s) ON CONFLICT DO NOTHING", table, one, owner, c.n, note)
	update := fmt.Sprintf("UPDATE %s SET n = %d", table, c.n)
	move := fmt.Sprintf("%s, (%s) = ROW(%s)%s AND NOT EXISTS (SELECT FROM %s WHERE (%[2]s) = (%[3]s))", update, columns, other, where, table)
	switch n := c.random.IntN(100); {
	case n < 25:
		return insert
	case n < 40:
		return update + where
	case n < 52:
		return update + ", owner = " + owner + where
	case n < 57:
		return update + ", note = " + note + where
	case n < 60:
		return update + " WHERE owner = " + owner
	case n < 75:
		return move
	case n < 82:
		return insert + ";" + update + where + ";" + move + ";" + insert
	case n < 92:
		return "DELETE FROM " + table + where
	case n < 98:
		return "DELETE FROM " + table + where + ";" + insert
	}
	return "TRUNCATE " + oneOf(c.random, table, table, "parts, lines")
}

// commitLast inserts a row that nothing else changes, and returns its key.
func (c *copyTables) commitLast() string {
	_, err := c.conn.Exec(c.t.Context(), "INSERT INTO parts VALUES (-1, 'last', 0, NULL)")
	check(c.t, err)
	return copiedRow{"id": -1}.key("parts")
}

// read returns the rows of both tables by their keys.
func (c *copyTables) read() map[string]copiedRow {
	all := map[string]copiedRow{}
	for _, table := range []string{"parts", "lines"} {
		rows, err := c.conn.Query(c.t.Context(), "SELECT to_jsonb(r) FROM "+table+" r")
		check(c.t, err)
		list, err := pgx.CollectRows(rows, pgx.RowTo[map[string]any])
		check(c.t, err)
		for _, r := range list {
			all[copiedRow(r).key(table)] = r
		}
	}
	return all
}

// copiedRow has the values of a row by column.
type copiedRow map[string]any

func (r copiedRow) key(table string) string { return fmt.Sprint(table, " ", r["shop"], " ", r["id"]) }

func (r copiedRow) String() string {
	if r == nil {
		return "no row"
	}
	return fmt.Sprintf("(%v %v %v n=%v %.12s)", r["shop"], r["id"], r["owner"], r["n"], fmt.Sprint(r["note"]))
}

// tableCopy is what a consumer makes of the events of both tables. It skips an event whose id it has seen.
type tableCopy struct {
	name    string
	partial bool // see copyVariant

	mu    sync.Mutex
	rows  map[string]copiedRow
	seen  map[string]bool
	first error // the first event that did not fit
}

func newTableCopy(name string, partial bool) *tableCopy {
	return &tableCopy{name: name, partial: partial, rows: map[string]copiedRow{}, seen: map[string]bool{}}
}

func (c *tableCopy) apply(id, eventType string, data []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.seen[id] {
		return
	}
	c.seen[id] = true
	if err := c.change(eventType, data); err != nil && c.first == nil {
		c.first = fmt.Errorf("%s: event %s, %s: %w", c.name, id, eventType, err)
	}
}

// change applies an event. It returns an error if the copy shows that an earlier one is missing.
func (c *tableCopy) change(eventType string, data []byte) error {
	var d struct {
		Before, After copiedRow
		Complete      bool `json:"before_complete"`
	}
	if err := json.Unmarshal(data, &d); err != nil {
		return err
	}
	table, op, _ := strings.Cut(eventType, ".")
	if op == "truncated" {
		maps.DeleteFunc(c.rows, func(key string, _ copiedRow) bool { return strings.HasPrefix(key, table+" ") })
		return nil
	}
	now := copiedRow{}
	if op == "updated" || op == "deleted" {
		if d.Before == nil { // the table was not loaded yet, and the key is unchanged
			d.Before = d.After
		}
		old := c.rows[d.Before.key(table)]
		if old == nil && !c.partial || old != nil && d.Complete && !c.fits(old, d.Before) {
			return fmt.Errorf("it changes %v, but the copy has %v", d.Before, old)
		}
		maps.Copy(now, old) // an unchanged TOASTed value is missing while the table is not loaded
		delete(c.rows, d.Before.key(table))
	}
	if d.After == nil {
		return nil
	}
	maps.Copy(now, d.After)
	if old := c.rows[now.key(table)]; old != nil && (op != "existing" || !c.fits(old, now)) {
		return fmt.Errorf("it adds %v, but the copy has %v", now, old)
	}
	c.rows[now.key(table)] = now
	return nil
}

// fits reports whether a row of the copy equals a whole row. In a partial copy it may lack a TOASTed value, because it can
// come from an update during the table's load.
func (c *tableCopy) fits(copied, whole copiedRow) bool {
	if _, known := copied["note"]; c.partial && !known {
		whole = maps.Clone(whole)
		delete(whole, "note")
	}
	return maps.Equal(copied, whole)
}

func (c *tableCopy) mistake() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.first
}

func (c *tableCopy) events() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.seen)
}

// compare returns the first difference from the tables. last is the key of the row that was inserted last.
func (c *tableCopy) compare(want map[string]copiedRow, last string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, key := range slices.Concat([]string{last}, slices.Sorted(maps.Keys(want)), slices.Sorted(maps.Keys(c.rows))) {
		if !maps.Equal(c.rows[key], want[key]) {
			return fmt.Errorf("%s has %v for %s, and the table has %v", c.name, c.rows[key], key, want[key])
		}
	}
	return nil
}
