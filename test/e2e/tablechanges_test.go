package e2e

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestTableChanges changes tables as migration tools do, with one running daemon for each value of
// source.schema_change, which is never restarted. It writes a row afterwards and follows the instructions in the status
// of a paused view. Then it compares every way to read with SQL on the source.
//
// LANTERNIST_TABLE_CHANGES names the changes to run, separated by commas.
func TestTableChanges(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	cases := selectedChanges()
	o := options{views: map[string][]byte{}, more: "snapshot: {workers: 2}\n"}
	var halted []string
	for _, c := range cases {
		o.tables = append(o.tables, c.schema+".*")
		for view, text := range c.views() {
			o.views[view] = []byte(text)
		}
		if c.halt {
			halted = append(halted, c.schema+".t", c.schema+".parents")
		}
	}
	// In the shared server, the open transactions of other tests would delay each load.
	o.database = devstack.PostgresServer(t, servers.PostgresOptions{}).Database()
	in := install(t, o)
	in.setInSource(evolve, "schema_check: 300ms", "schema_change_except: ["+strings.Join(halted, ", ")+"]")
	for _, c := range cases {
		in.database.Exec("CREATE SCHEMA "+c.schema, c.sql(c.create))
	}
	d := in.start()
	d.ready()
	for _, c := range cases {
		c.in = in
		c.before = c.moment(c.truth())
		for _, sql := range slices.Concat(c.change, c.write) {
			in.database.Exec(c.sql(sql))
		}
		c.after = c.moment(c.truthAfter())
	}
	// Views that continue without help are compared first, before any command could help them. Then come those that
	// each need their own command, and last those that wait for a common `lanternist apply`.
	var alone, acknowledged, applied []*tableChange
	for _, c := range cases {
		switch c.err = c.awaitPause(); {
		case c.err != nil || c.hint == "":
			alone = append(alone, c)
		case c.edit == nil && strings.HasPrefix(c.command(), "schemas ack "):
			acknowledged = append(acknowledged, c)
		default:
			applied = append(applied, c)
		}
	}
	run := func(cases []*tableChange, command func(c *tableChange) error) {
		for _, c := range cases {
			t.Run(c.schema, func(t *testing.T) {
				if c.in = in.of(t); c.err == nil {
					c.err = command(c)
				}
				if c.err != nil {
					t.Fatal(c.err)
				}
				c.compare()
			})
		}
	}
	run(alone, func(*tableChange) error { return nil })
	run(acknowledged, func(c *tableChange) error { return c.follow(c.command()) })
	for _, c := range applied {
		c.correct()
	}
	run(applied, func(c *tableChange) error { return c.follow("apply --wait") })
	d.alive()
	devstack.Cases(t, len(cases), fmt.Sprintf("%d changes of tables, each with schema_change evolve and halt", len(cases)/2))
}

// tableChange is one change of a table. In all texts %[1]s is the schema of the case, which has the tables t and
// parents.
type tableChange struct {
	name   string
	create string   // creates and fills t; default: with id, parent and v
	fields string   // of the view of t; default: id, parent and v
	change []string // statements of the migration, one transaction each
	write  []string // statements afterwards; default: an INSERT of row 7 and an UPDATE of row 1
	// asks is part of the reason why the views are paused with schema_change evolve, or "" if they continue without
	// help.
	asks string
	// edit is how the hint says to change the files of the views: old and new text.
	edit []string
	// table is the later name of t.
	table string
	// id is the SQL expression of a document's id after the change. Default: id.
	id string
	// formerID is the SQL expression of the later id of a row from before the change. Default: id.
	formerID string
	// unknown means that the table is loaded again. Earlier rows are then unknown, and reads as of that time are
	// refused.
	unknown bool
	// silent means that the definition of t does not change, so that no policy pauses the views.
	silent bool
	// cacheOnly means that there is no view in Elasticsearch, where creating an index takes seconds. The change has
	// no special effect there.
	cacheOnly bool

	schema        string
	halt          bool
	in            *installation
	before, after momentOfTruth
	hint          string // of the paused view
	err           error
}

// momentOfTruth has the correct documents of the views at a position.
type momentOfTruth struct {
	token string
	truth map[string]map[string][]byte // by view and id
}

const (
	createdTable = `CREATE TABLE %[1]s.t (id int PRIMARY KEY, parent int, v text); INSERT INTO %[1]s.t SELECT i, 1 + i %% 2, 'v' || i FROM generate_series(1, 6) i;`
	createParent = `CREATE TABLE %[1]s.parents (id int PRIMARY KEY); INSERT INTO %[1]s.parents VALUES (1), (2), (3);`
)

func selectedChanges() (cases []*tableChange) {
	names := os.Getenv("LANTERNIST_TABLE_CHANGES")
	for _, c := range tableChanges {
		if names != "" && !slices.Contains(strings.Split(names, ","), c.name) {
			continue
		}
		c := &c
		if c.create == "" {
			c.create = createdTable
		}
		c.create = createParent + c.create
		if c.fields == "" {
			c.fields = "id, parent, v"
		}
		if c.write == nil {
			c.write = []string{"INSERT INTO %[1]s." + c.nameAfter() + " (id, parent, v) VALUES (7, 1, 'new')", "UPDATE %[1]s." + c.nameAfter() + " SET v = 'changed' WHERE id = 1"}
		}
		for _, halt := range []bool{false, true} {
			one := *c
			one.halt, one.schema = halt, c.name+map[bool]string{false: "_evolve", true: "_halt"}[halt]
			cases = append(cases, &one)
		}
	}
	return cases
}

func (c *tableChange) nameAfter() string {
	if c.table != "" {
		return c.table
	}
	return "t"
}

func (c *tableChange) sql(text string) string {
	if !strings.Contains(text, "%") {
		return text
	}
	return fmt.Sprintf(text, c.schema)
}

// views returns the definitions of the views. In Redis there are a view of t and a view of parents with the rows of t.
// In Elasticsearch there is a view of t, but only for one of the two policies, because creating an index takes much
// longer.
func (c *tableChange) views() map[string]string {
	fields := "{" + strings.ReplaceAll(c.fields, ",", ": ,") + ": }"
	views := map[string]string{
		c.schema + "_cached": fmt.Sprintf("view: %[1]s_cached\nfrom: %[1]s.t\nfields: %[2]s\ncache: {ttl: 1h, lookups: [v]}\n", c.schema, fields),
		c.schema + "_joined": fmt.Sprintf("view: %[1]s_joined\nfrom: %[1]s.parents\nfields:\n  id:\n  rows: {many: %[1]s.t, on: {parent: id}, order_by: id, fields: %[2]s}\ncache: {ttl: 1h}\n", c.schema, fields),
	}
	if !c.halt && !c.cacheOnly {
		views[c.schema] = fmt.Sprintf("view: %[1]s\nfrom: %[1]s.t\nfields: %[2]s\nsearch:\n", c.schema, fields)
	}
	return views
}

// truth returns the SQL for id and document of each view.
func (c *tableChange) truth() map[string]string {
	return c.truthOf("t", cmp.Or(c.formerID, "id"), c.fields)
}

// truthAfter returns the same for the time after the change.
func (c *tableChange) truthAfter() map[string]string {
	fields := c.fields
	fields = strings.NewReplacer(c.edit...).Replace(fields)
	return c.truthOf(c.nameAfter(), cmp.Or(c.id, "id"), fields)
}

func (c *tableChange) truthOf(table, id, fields string) map[string]string {
	var members []string
	for field := range strings.SplitSeq(fields, ",") {
		name, column, other := strings.Cut(strings.TrimSpace(field), ": {column: ")
		if !other {
			column = name
		}
		members = append(members, fmt.Sprintf("'%s', t.%s", name, strings.TrimSuffix(column, "}")))
	}
	document := "jsonb_build_object(" + strings.Join(members, ", ") + ")"
	rows := fmt.Sprintf("SELECT (%s)::text, %s FROM %s.%s t", id, document, c.schema, table)
	return map[string]string{
		c.schema:             rows,
		c.schema + "_cached": rows,
		c.schema + "_joined": fmt.Sprintf(`SELECT p.id::text, jsonb_build_object('id', p.id, 'rows',
			coalesce((SELECT jsonb_agg(%s ORDER BY t.id) FROM %s.%s t WHERE t.parent = p.id), '[]')) FROM %[2]s.parents p`, document, c.schema, table),
	}
}

// moment evaluates the truth and returns it with its position. Nothing writes meanwhile.
func (c *tableChange) moment(truth map[string]string) momentOfTruth {
	ctx := c.in.t.Context()
	conn := c.in.database.Conn(ctx)
	defer conn.Close(ctx)
	m := momentOfTruth{truth: map[string]map[string][]byte{}}
	for view, sql := range truth {
		rows, err := conn.Query(ctx, sql)
		if err != nil {
			c.in.t.Fatalf("%s: %v", sql, err)
		}
		documents := map[string][]byte{}
		var id string
		var document []byte
		if _, err := pgx.ForEachRow(rows, []any{&id, &document}, func() error {
			documents[id] = slices.Clone(document)
			return nil
		}); err != nil {
			c.in.t.Fatalf("%s: %v", sql, err)
		}
		m.truth[view] = documents
	}
	m.token = c.in.position()
	return m
}

// namedCommand matches a command in a hint.
var namedCommand = regexp.MustCompile("`lanternist ([^`]+)`")

// awaitPause waits until a view is paused, if the change pauses it. It stores the hint.
func (c *tableChange) awaitPause() error {
	if c.silent || !c.halt && c.asks == "" {
		return nil
	}
	err := eventually(c.in.t.Context(), func() error {
		var s struct {
			Projectors []struct{ Projector, State, Error, Hint string }
		}
		if err := c.in.get("/v1/status", &s); err != nil {
			return err
		}
		for _, p := range s.Projectors {
			if p.Projector != c.schema+"_cached.cache" {
				continue
			}
			if p.State != "paused" {
				return fmt.Errorf("%s is %s, not paused: %s", p.Projector, p.State, p.Error)
			}
			c.hint = p.Error + "; " + p.Hint
			return nil
		}
		return fmt.Errorf("%s has no projector", c.schema)
	})
	if err == nil && !c.halt && !strings.Contains(c.hint, c.asks) {
		err = fmt.Errorf("paused with %q, want %q", c.hint, c.asks)
	}
	return err
}

// command returns the first command in the hint, or "".
func (c *tableChange) command() string {
	if found := namedCommand.FindStringSubmatch(c.hint); found != nil {
		return found[1]
	}
	return ""
}

// correct changes the files of the views as the hint says.
func (c *tableChange) correct() {
	if c.edit == nil {
		return
	}
	for view, text := range c.views() {
		c.in.put(view, strings.NewReplacer(c.edit...).Replace(text))
	}
}

// follow runs a command, if the hint has one.
func (c *tableChange) follow(command string) error {
	c.in.t.Logf("%s: lanternist %s", c.hint, command)
	if c.command() == "" {
		return errors.New("the hint names no command")
	}
	if code, stdout, stderr := c.in.run(strings.Fields(command)...); code != 0 {
		return fmt.Errorf("lanternist %s exited with %d:\n%s%s", command, code, stdout, stderr)
	}
	return nil
}

// compare compares the results of every way to read.
func (c *tableChange) compare() {
	end := time.Now().Add(changeWithin)
	cached, joined := c.schema+"_cached", c.schema+"_joined"
	for _, read := range []struct {
		name, view string
		at         momentOfTruth
		documents  func(view string, m momentOfTruth) (documents, error)
	}{
		{"search", c.schema, c.after, c.searched},
		{"by id, from Elasticsearch", c.schema, c.after, c.byID},
		{"by id, from Redis", cached, c.after, c.byID},
		{"by id, composed again", cached, c.after, c.expired},
		{"lookup", cached, c.after, c.lookedUp},
		{"joined", joined, c.after, c.byID},
		{"joined, composed again", joined, c.after, c.expired},
		{"as of now", cached, momentOfTruth{truth: c.after.truth}, c.asOf},
		{"joined, as of now", joined, momentOfTruth{truth: c.after.truth}, c.asOf},
		{"as of a moment after the change", cached, c.after, c.asOf},
		{"as of a moment before the change", cached, c.before, c.asOf},
		{"joined, as of a moment before the change", joined, c.before, c.asOf},
	} {
		if _, made := c.views()[read.view]; !made {
			continue
		}
		if read.at.token == "" {
			read.at.token = c.in.position() // tables that were loaded again are complete by now
		}
		err := until(c.in.t.Context(), end, func() error {
			have, err := read.documents(read.view, read.at)
			if err != nil {
				return err
			}
			return differences(c.in.t.Context(), read.at.truth[read.view], have)
		})
		if err != nil {
			c.in.t.Errorf("%s: %v", read.name, err)
		}
	}
}

// differences compares documents with the correct ones.
func differences(ctx context.Context, want map[string][]byte, have documents) error {
	result, err := shop.CompareDocuments(ctx, want, have)
	if err == nil && !result.Equal() {
		err = fmt.Errorf("%d documents are different, %d missing, %d extra: %v", result.Different, result.Missing, result.Extra, result.Differences)
	}
	return err
}

// read reads something that reflects the position of the moment.
func (c *tableChange) read(path string, m momentOfTruth, query url.Values) (answer, error) {
	if query == nil {
		query = url.Values{}
	}
	query.Set("after", m.token)
	return c.in.ask(http.MethodGet, path, query)
}

// list reads an answer that is a list of documents.
func (c *tableChange) list(path string, m momentOfTruth, query url.Values) (documents, error) {
	a, err := c.read(path, m, query)
	if err != nil {
		return nil, err
	}
	if a.status != http.StatusOK {
		return nil, fmt.Errorf("%s: status %d: %s", path, a.status, a.body)
	}
	var body struct {
		Documents []struct {
			ID       string
			Document json.RawMessage
		}
	}
	if err := json.Unmarshal(a.body, &body); err != nil {
		return nil, err
	}
	found := documents{}
	for _, d := range body.Documents {
		found[d.ID] = d.Document
	}
	return found, nil
}

func (c *tableChange) searched(view string, m momentOfTruth) (documents, error) {
	return c.list("/v1/views/"+view+"/search", m, url.Values{"size": {"100"}})
}

// lookedUp returns the documents that are found by their expected values of v.
func (c *tableChange) lookedUp(view string, m momentOfTruth) (documents, error) {
	all := documents{}
	for _, document := range m.truth[view] {
		var d struct{ V any }
		numbers := json.NewDecoder(bytes.NewReader(document))
		numbers.UseNumber() // in the form that the column has
		if err := numbers.Decode(&d); err != nil {
			return nil, err
		}
		if d.V == nil {
			continue
		}
		found, err := c.list("/v1/views/"+view, m, url.Values{"v": {fmt.Sprint(d.V)}})
		if err != nil {
			return nil, err
		}
		maps.Copy(all, found)
	}
	for id, document := range m.truth[view] { // documents without a value cannot be found
		if strings.Contains(string(document), `"v": null`) {
			all[id] = document
		}
	}
	return all, nil
}

// byID reads each expected document, and one that does not exist.
func (c *tableChange) byID(view string, m momentOfTruth) (documents, error) {
	found := documents{}
	for _, id := range append(slices.Sorted(maps.Keys(m.truth[view])), "404") {
		a, err := c.read("/v1/views/"+view+"/"+url.PathEscape(id), m, maps.Clone(fromSink))
		if err != nil {
			return nil, err
		}
		switch a.status {
		case http.StatusOK:
			found[id] = a.body
		case http.StatusNotFound:
		default:
			return nil, fmt.Errorf("document %s: status %d: %s", id, a.status, a.body)
		}
	}
	return found, nil
}

// expired is byID after all documents were removed from Redis, as if they had expired.
func (c *tableChange) expired(view string, m momentOfTruth) (documents, error) {
	ctx := c.in.t.Context()
	opts, err := redis.ParseURL(c.in.cache)
	if err != nil {
		return nil, err
	}
	opts.Protocol, opts.DisableIdentity = 2, true
	db := redis.NewClient(opts)
	defer db.Close()
	keys := db.Scan(ctx, 0, c.in.cachePrefix+"{"+view+"}:g*:d:*", 1000).Iterator()
	for key := range keys.Vals(ctx) {
		if err := db.Del(ctx, key).Err(); err != nil {
			return nil, err
		}
	}
	if err := keys.Err(); err != nil {
		return nil, err
	}
	return c.byID(view, m)
}

// asOf reads each document as of the moment.
func (c *tableChange) asOf(view string, m momentOfTruth) (documents, error) {
	found := documents{}
	for _, id := range append(slices.Sorted(maps.Keys(m.truth[view])), "404") {
		a, err := c.in.ask(http.MethodGet, "/v1/views/"+view+"/"+url.PathEscape(id), url.Values{"as_of": {m.token}})
		if err != nil {
			return nil, err
		}
		switch {
		case a.status == http.StatusOK:
			found[id] = a.body
		case a.status == http.StatusGone && c.unknown && (m.token == c.before.token || m.token == c.after.token):
			return documents(m.truth[view]), nil
		case a.status != http.StatusNotFound:
			return nil, fmt.Errorf("document %s as of %s: status %d: %s", id, m.token, a.status, a.body)
		}
	}
	return found, nil
}

// changeWithin is the longest time for the effects of a change.
const changeWithin = 25 * time.Second

// eventually is devstack.Eventually, but returns an error instead of failing the test.
func eventually(ctx context.Context, check func() error) error {
	return until(ctx, time.Now().Add(changeWithin), check)
}

// until is eventually with another end. It calls check at least once.
func until(ctx context.Context, end time.Time, check func() error) error {
	poll := time.NewTicker(50 * time.Millisecond)
	defer poll.Stop()
	for {
		err := check()
		if err == nil || time.Now().After(end) {
			return err
		}
		select {
		case <-poll.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
