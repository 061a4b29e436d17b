package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	checkcommand "github.com/lanternist/lanternist/cmd/lanternist/check"
	"github.com/lanternist/lanternist/test/devstack"
)

// fileLimits are the limits of definitions and settings.
func fileLimits() []limitRow {
	const (
		view    = "{view: v, from: t, search: {}, "
		process = "{process: p, start: begun, key: data.id, "
		step    = "{emit: {done: {}}, undo: none}"
		steps   = "steps: [{s: " + step + "}]}"
		emit    = process + "steps: [{s: {undo: none, emit: {done: {§}}}}]}"
		rule    = "{event: e.made, on: public.t, data: {§}}"
		webhook = "{to: {webhook: 'https://partner.example', "
	)
	large := func(p limitProbe) limitProbe {
		p.setup, p.inProcess = (*limitSite).addItems, true
		return p
	}
	tenfold := func(p limitProbe) limitProbe { // the YAML package needs a gigabyte for a million members
		p.times, p.margin = 10, 1 // the data itself counts as a member
		return large(p)
	}
	return []limitRow{
		probed("Keys of group_by", "8",
			inFile("view", 8, withItems(view+"fields: {n: {count: rows}}, group_by: {§}}", "k#: 'json(attrs, k#)'", ",\n"))),
		probed("Fields in a view's contains", "16", inFile("view", 16, func(n int) string {
			return view + "fields: {" + numberedList(n, "f#: {column: body}", ",\n") + "}, contains: [" + numberedList(n, "f#", ", ") + "]}"
		})),
		probed("Branches of a union", "1,000",
			large(inFile("view", 1000, withItems("{view: v, search: {}, union: {§}}", "b#: {from: t, fields: [id]}", ",\n"))),
			large(limitProbe{size: 1000, times: 2, within: "^accepted", beyond: "^refused.* 1000;", try: tryTenants})),
		probed("Access rules of a view", "64; 16; 3",
			inFile("view", 64, withItems(view+"fields: [id], access: [§]}", "{rule: r#, when: user.n == 1#, rows: all, fields: all}", ",\n")),
			inFile("view", 16, withItems(view+"fields: [id], access: [{rule: r, fields: all, rows: {any: [§]}}]}", "{id: user.c#}", ",\n")),
			inFile("view", 3, withLevels(view+"fields: [id], access: [{rule: r, fields: all, rows: §}]}", "{any: [{id: user.a},\n", "{id: user.b}", "]}"))),
		probed("Key forms with several values", "1", limitProbe{size: 1, within: "^accepted", beyond: "^refused.*several",
			try: tryFile("view", withItems(view+"fields: {j: {many: t, value: id, on: {§}}}}", "'json(attrs, k#)': each(tags)", ", "))}),
		probed("The text of a key form", "1,024 bytes",
			inFile("view", 1024, withPadding(view+"fields: {j: {many: t, value: id, on: {body: 'json(attrs, §)'}}}}", "k", len("json(attrs, )")))),
		probed("The length in prefixes", "1,000 characters",
			inFile("view", 1000, withNumber(view+"fields: {j: {many: t, value: id, on: {body: 'prefixes(body, §)'}}}}"))),
		probed("limit of a join with summaries", "100", limitProbe{size: 100, within: "^accepted$", beyond: "^accepted.*its limit is over 100",
			try: tryFile("view", withNumber(view+"fields: {j: {many: t, value: id, on: {parent: id}, limit: §}, n: {count: j}}}"))}),

		probed("timeout of a webhook", "10 minutes", inFile("consumer", 10, withNumber(webhook+"timeout: §m}}"))),
		probed("concurrency of a webhook", "256", inFile("consumer", 256, withNumber(webhook+"concurrency: §}}"))),
		probed("batch of a webhook", "1,000", inFile("consumer", 1000, withNumber(webhook+"batch: §}}"))),
		probed("secret_headers of a webhook", "16 KiB", limitProbe{size: 16 << 10, within: "^0 ", beyond: "(?s)^[12] .*secret_headers.* 16",
			setup: func(s *limitSite) {
				receiver := httptest.NewServer(http.NotFoundHandler())
				s.t.Cleanup(receiver.Close)
				s.write("header", []byte("x"))
				s.edit("events: {", "events: {consumers: {c: {to: {webhook: '"+receiver.URL+"', secret_headers: {X-Key: '${file:"+s.dir+"/header}'}}}}, ")
			},
			try: func(s *limitSite, n int) string { // --schema-only reads no secrets
				s.write("header", []byte(strings.Repeat("x", n-len("X-Key"))))
				code, stdout, stderr := s.run("check")
				_, problems, _ := strings.Cut(stdout, "\n1. ")
				return fmt.Sprint(code, " ", problems, stderr)
			}}),
		probed("max_messages of a queue", "1,000,000", inFile("consumer", 1e6, withNumber("{queue: {max_messages: §}}"))),

		probed("States or steps", "100",
			inFile("process", 100, withItems(process+"steps: [§]}", "{s#: "+step+"}", ",\n")),
			inFile("process", 100, func(n int) string {
				return process + "steps: [{group: {parallel: [" + numberedList(n-1, "{s#: "+step+"}", ",\n") + "]}}]}"
			}),
			inFile("process", 100, func(n int) string {
				return process + "states: {first: " + numberedList(n-1, "{on: {next: {to: s#}}},\ns#: ", "") + "{on: {next: {to: completed}}}}}"
			})),
		probed("columns", "100", inFile("process", 100, withItems(process+"columns: {§}, "+steps, "c#: text", ",\n"))),
		probed("Entries of rows", "16", inFile("process", 16, withItems(process+"rows: {§}, "+steps, "r#: {public.t: key}", ",\n"))),
		probed("Expressions in lock", "16", inFile("process", 16, withItems(process+"lock: [§], "+steps, `"key + '#'"`, ",\n"))),
		probed("Attempts of a call", "1,000",
			inFile("process", 1000, withNumber(process+"steps: [{s: {sql: {function: a.b}, retry: {attempts: §}, undo: none}}]}"))),

		probed("Values that YAML aliases", "100,000", large(inFile("view", 100_000, func(n int) string {
			return "{view: v, from: t, fields: [id], search: {settings: {a: &list [&one " + numberedList(999, "x", ", ") + "], b: [" +
				strings.Repeat("*list, ", n/1000) + strings.Repeat("*one, ", n%1000) + "]}}}"
		}))),
		probed("Fields of views, or members", "10,000",
			tenfold(inFile("view", 10_000, withItems(view+"fields: {§}}", "f#: {column: id}", ",\n"))),
			tenfold(inFile("rule", 10_000, withItems(rule, "m#: after.id", ",\n"))),
			tenfold(inFile("process", 10_000, withItems(emit, "m#: key", ",\n")))),
		probed("Nested joins, or nested members", "16 levels",
			inFile("view", 16, withLevels(view+"fields: §}", "{j: {one: t, on: {id: parent},\nfields: ", "[id]", "}}")),
			inFile("rule", 16, withLevels(strings.Replace(rule, "{§}", "§", 1), "{m:\n", "after.id", "}")),
			inFile("process", 16, withLevels(strings.Replace(emit, "{§}", "§", 1), "{m:\n", "key", "}"))),
	}
}

// inFile returns a probe whose refusal must name the limit.
func inFile(kind string, size int, text limitInput) limitProbe {
	return limitProbe{size: size, try: tryFile(kind, text), within: "^accepted", beyond: fmt.Sprintf(`^refused.* %d(\D|$)`, size)}
}

func tryFile(kind string, text limitInput) func(*limitSite, int) string {
	return func(s *limitSite, n int) string { return s.checkFile(kind, text(n)) }
}

func tryTenants(s *limitSite, n int) string {
	s.Exec(fmt.Sprintf(`DO $$ BEGIN FOR i IN 1..%d LOOP
		EXECUTE format('CREATE SCHEMA IF NOT EXISTS tenant_%%s; CREATE TABLE IF NOT EXISTS tenant_%%1$s.bills (id int PRIMARY KEY)', i);
		COMMIT; END LOOP; END $$`, n))
	return s.checkFile("view", "{view: v, schemas: {like: tenant_*, field: tenant}, from: bills, fields: [id], search: {}}", ", tenant_*.bills")
}

// checkFile runs `check --schema-only` in this process, for a project with one definition. The result is "accepted"
// with the notes on views, or "refused" with the problems. The cost of a refusal must be linear in the text:
// its tree takes up to 100 times its size, and check reads a process six times.
func (s *limitSite) checkFile(kind, text string, moreTables ...string) string {
	settings := map[string]string{
		"rule": "rules: [file.yaml], consumers: {}", "process": "processes: [file.yaml]", "consumer": "consumers: {c: " + text + "}",
	}[kind] + "}\nviews: " + ifElse(kind == "view", "[file.yaml]", "[]")
	dir := s.t.TempDir()
	file := filepath.Join(dir, "lanternist.yaml")
	s.t.Setenv("URL", s.database.URL())
	s.t.Setenv("TOKEN", "a-token-for-views-with-access-rules")
	check(s.t, os.WriteFile(filepath.Join(dir, "file.yaml"), []byte(text), 0o600))
	check(s.t, os.WriteFile(file, []byte("source: {url: '${URL}', tables: [public.t, lanternist.events"+
		strings.Join(moreTables, "")+"]}\nhttp: {token: '${TOKEN}'}\npostgres: {url: '${URL}'}\nevents: {store: {url: '${URL}'}, "+settings+"\n"), 0o600))

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	report := checkcommand.Schema(s.t.Context(), file)
	runtime.ReadMemStats(&after)
	var problems, notes strings.Builder
	for _, p := range report.Problems {
		if !p.Warning {
			fmt.Fprint(&problems, "; ", strings.ReplaceAll(p.What, dir, ""))
		}
	}
	for _, note := range report.Notes {
		if note.Where == "views" {
			fmt.Fprint(&notes, "; ", note.What)
		}
	}
	if problems.Len() == 0 {
		return "accepted" + notes.String()
	}
	allocated := int(after.TotalAlloc - before.TotalAlloc)
	compiled := min(strings.Count(text, ": key")+strings.Count(text, ": after.id"), 10_000) // expressions before the limit
	if allocated > 128<<20+600*len(text)+100<<10*compiled || problems.Len() > 4<<10+len(text) {
		s.t.Errorf("the refusal of %d bytes allocates %d MiB, and has %d bytes: %.500s", len(text), allocated>>20, problems.Len(), &problems)
	}
	return "refused" + problems.String()
}

func TestTypesThatCannotBeJoined(t *testing.T) {
	s := &limitSite{sagas: installSagas(t, devstack.Postgres(t))}
	s.Exec(`CREATE EXTENSION citext; CREATE EXTENSION hstore; CREATE TYPE pair AS (a int, b int); CREATE TYPE span AS RANGE (subtype = float8);
		CREATE TABLE t (id int PRIMARY KEY, citext citext, pair pair, numrange numrange, span span, point point, hstore hstore, jsonb jsonb, list int[])`)
	for column := range strings.FieldsSeq("citext pair numrange span point hstore jsonb list") {
		got := s.checkFile("view", "{view: v, from: t, search: {}, fields: {j: {many: t, value: id, on: {"+column+": "+column+"}}}}")
		if strings.HasPrefix(got, "accepted") != (column == "citext") {
			t.Errorf("%s: %s", column, got)
		}
	}
}
