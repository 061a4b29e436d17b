package e2e

import (
	"fmt"
	"net/http"
	"strings"
)

const (
	limitParts = "CREATE TABLE parts (id serial PRIMARY KEY, parent int, body text)"
	onlyIDs    = "cache: {}, fields: [id]"
	// squaredParts shows the square of each part's length in bytes, so that small rows make a large document.
	squaredParts = `fields: {parts: {many: parts, on: {parent: id}, fields: {x: {cel: "row.body.replace('a', row.body)"}}}}`
	// incompressible is SQL for a text of § bytes.
	incompressible = "(SELECT left(string_agg(encode(sha256(g::text::bytea), 'base64'), ''), §) FROM generate_series(0, § / 44) g)"
)

// withParts inserts the row § of t with parts. count and length are SQL.
func withParts(count, length string) limitInput {
	return withNumber("INSERT INTO t (id) VALUES (§ % 1000000007); INSERT INTO parts (parent, body) " +
		"SELECT § % 1000000007, repeat('a', " + length + ") FROM generate_series(1, " + count + ")")
}

// tryLetter runs statements. The result is "written", or the newest dead letter if they cause one.
func tryLetter(statements limitInput) func(*limitSite, int) string {
	return func(s *limitSite, n int) string {
		var before, after struct {
			Letters []struct{ Reason string }
		}
		check(s.t, s.get("/v1/deadletters", &before))
		s.commit(statements(n))
		check(s.t, s.get("/v1/deadletters", &after))
		if len(after.Letters) == len(before.Letters) {
			return "written"
		}
		return after.Letters[len(after.Letters)-1].Reason
	}
}

func tryRead(statements limitInput, path string) func(*limitSite, int) string {
	return func(s *limitSite, n int) string {
		s.commit(statements(n))
		return s.read(withNumber("/v1/views/v/" + path)(n))
	}
}

func tryPreview(statements limitInput, fields string) func(*limitSite, int) string {
	return func(s *limitSite, n int) string {
		s.commit(statements(n))
		return s.preview(fields, n)
	}
}

// rowLimits are the limits of what the source's rows can make.
func rowLimits() []limitRow {
	joinOn := func(form string) func(*limitSite) {
		return withView("cache: {}, fields: {j: {many: parts, value: id, on: {body: '"+form+"'}}}", limitParts)
	}
	return []limitRow{
		probed("A document", "96 MiB", limitProbe{size: 96 << 20, margin: 1 << 20, memory: 1500 << 20, within: "^written", beyond: "too large",
			setup: withView("cache: {}, "+squaredParts, limitParts), try: tryLetter(withParts("§ >> 20", "1024"))}),
		probed("The rows that a document is made of", "About 192 MiB", limitProbe{size: 192 << 20, margin: 1 << 20, times: 2, memory: 2000 << 20,
			setup: withView("cache: {}, fields: {parts: {many: parts, on: {parent: id}, fields: {x: {cel: \"row.body == ''\"}}}}", limitParts),
			try:   tryLetter(withParts("§ >> 20", "1 << 20")), within: "^written", beyond: "too large"}),
		probed("The ancestors of a row", "64", limitProbe{size: 64, within: "^written", beyond: " 64 ",
			setup: withView("cache: {}, fields: {path: {ancestors: parts, on: {id: id}, parent: parent, value: id}}",
				limitParts, "INSERT INTO parts SELECT g, nullif(g - 1, 0) FROM generate_series(1, 6400) g"),
			try: tryLetter(withNumber("INSERT INTO t (id) VALUES (§)"))}),
		probed("An id in Elasticsearch", "512 bytes", limitProbe{size: 512, within: "^written", beyond: "at most 512",
			setup: func(s *limitSite) {
				withView("search: {}, fields: [parent]", "ALTER TABLE t ALTER id TYPE text")(s)
				s.addElasticsearch()
			},
			try: tryLetter(withNumber("INSERT INTO t (id) VALUES (repeat('a', §))"))}),
		probed("An id in Postgres", "About 2,700 bytes after compression", limitProbe{size: 2700, margin: 100, within: "^written", beyond: "index row",
			setup: withView("search: {}, group_by: {body: }, fields: {n: {count: rows}}"), // a primary key has the same limit
			try:   tryLetter(withNumber("INSERT INTO t (id, body) VALUES (§, translate(" + incompressible + ", '+/=', 'abc'))"))}),
		probed("The values of each or prefixes", "65,536 elements, 256 prefixes, or 4 MiB",
			limitProbe{size: 65536, setup: joinOn("each(tags)"), within: "^written", beyond: "65536",
				try: tryLetter(withNumber("INSERT INTO t (id, tags) VALUES (§, array_fill('a'::text, ARRAY[§]))"))},
			limitProbe{size: 256, setup: joinOn("prefixes(body, 1)"), within: "^written", beyond: "256",
				try: tryLetter(withNumber("INSERT INTO t (id, body) VALUES (§, repeat('a', §))"))},
			limitProbe{size: 4 << 20, margin: 100_000, setup: joinOn("prefixes(body, 1000)"), within: "^written", beyond: "too large",
				try: tryLetter(withNumber("INSERT INTO t (id, body) VALUES (§, repeat('a', 1000 * (sqrt(§ / 500) - 0.5)::int))"))}),
		probed("An exact number in an expression", "1,000 digits", limitProbe{size: 1000, within: `"exact":true`, beyond: `"exact":false`,
			setup: withView("cache: {}, fields: {exact: {cel: row.price - 0.5 > 0.0}}"),
			try:   tryRead(withNumber("INSERT INTO t (id, price) VALUES (§, ('0.5' || repeat('0', § - 2) || '1')::numeric)"), "§"),
			times: 16}), // Postgres has no more digits after the point

		probed("One document in a preview", "1 MiB", limitProbe{size: 1 << 20, margin: 1 << 14, within: `"document":`, beyond: `^200 .*"error":.*too large`,
			setup: withView(onlyIDs, limitParts), try: tryPreview(withParts("§ >> 14", "128"), squaredParts)}),
		probed("Rows that a preview reads", "200,000", limitProbe{size: 200_000, times: 3, within: `"rows":\d+}`, beyond: `"notes":.*may be missing`,
			setup: withView(onlyIDs, limitParts),
			try:   tryPreview(withParts("§ - (SELECT count(*) FROM parts)", "0"), "fields: {j: {many: parts, on: {parent: id}, value: id, limit: 1}}")}),
		probed("Source rows that the console shows", "1,000", limitProbe{size: 1000, times: 10, within: "^all", beyond: "^only 1000$",
			setup: withView("cache: {}, fields: {j: {many: parts, on: {parent: id}, value: id}}", limitParts),
			try: func(s *limitSite, n int) string {
				return allOrOnly(strings.Count(tryRead(withParts("§ - 1", "0"), "§/sources")(s, n), `"table":`), n)
			}}),
		probed("A document whose source rows", "4 MiB, from rows of together about 8 MiB", limitProbe{size: 4 << 20, margin: 1 << 16, memory: 1000 << 20,
			setup: withView("cache: {}, "+squaredParts, limitParts), try: tryRead(withParts("§ >> 16", "256"), "§/sources"),
			within: `^200 .*"document":{`, beyond: `^200 .*"error":.*too large`}),
	}
}

// postgresLimits are the limits of views in Postgres.
func postgresLimits() []limitRow {
	// finds searches the row with a value. A document that is not found must name the column as not indexed.
	finds := func(p limitProbe, column, value, query string) limitProbe {
		p.setup = withView("search: {}, fields: {id: , body: , attrs: {as: flattened}}")
		p.within, p.beyond = "^found", `^missed.*"not_indexed":\["`+column
		p.try = func(s *limitSite, n int) string {
			s.commit(withNumber("INSERT INTO t (id, " + column + ") VALUES (§, " + value + ")")(n))
			path := fmt.Sprint("/v1/views/v/search?filter=id:", n)
			if strings.Contains(s.read(path+"&size=0&"+query), `"total":1,`) {
				return "found"
			}
			got := s.read(path)
			return "missed " + got[max(strings.Index(got, `"not_indexed"`), 0):]
		}
		return p
	}
	// counts deploys a view with n fields, and asks the catalog about it.
	counts := func(p limitProbe, section, query string) limitProbe {
		p.setup, p.within = withView(onlyIDs, "INSERT INTO t (id) VALUES (1)"), "^all"
		p.try = func(s *limitSite, n int) string {
			name := fmt.Sprint("wide", n)
			s.put(name, "{view: "+name+", from: t, postgres: "+withItems(section, "f#", ", ")(n)+", fields: {"+numberedList(n, "f#: {column: id}", ", ")+"}}")
			s.want(s.t, 0, "", "apply", "--wait")
			check(s.t, s.shows(fmt.Sprintf("/v1/views/%s/search?filter=f%d:1", name, n-1), `"total":1,`))
			return allOrOnly(s.Text(`SELECT max(n) FROM (SELECT count(*) n FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
				WHERE attname ~ '^f\d+$' AND relkind = '`+query+`' GROUP BY c.oid) counts`), n)
		}
		return p
	}
	const phrase = "q=%22red+lamp%22"
	return []limitRow{
		probed("Different words of a document", "1 MB", finds(limitProbe{size: 1e6, margin: 1e5, times: 10}, "body",
			"(SELECT string_agg(rpad('w' || g, 99, 'x'), ' ') FROM generate_series(1, § / 100) g) || ' ' || repeat('z', 200)", "q="+strings.Repeat("z", 200))),
		probed("Words in which phrases", "The first 16,383. Each value counts as one more word", finds(limitProbe{size: 16383}, "body",
			"(SELECT string_agg('w' || g % 1000, ' ') FROM generate_series(3, §) g) || ' red lamp'", phrase)),
		probed("Occurrences of one word", "The first 256", finds(limitProbe{size: 256}, "body", "repeat('red ', §) || 'lamp'", phrase)),
		probed("Depth of a flattened object", "20 levels", finds(limitProbe{size: 20}, "attrs",
			`(repeat('{"a":', §) || '"last"' || repeat('}', §))::jsonb`, "filter=attrs:last")),
		probed("Paths of a flattened object", "16 MiB", finds(limitProbe{size: 16 << 20, margin: 1 << 16}, "attrs",
			`jsonb_build_object(repeat('a', 1 << 14), (SELECT jsonb_object_agg(g, 1) || '{"the_longest": "last"}' FROM generate_series(1, § >> 14) g))`,
			"filter=attrs:last")),
		// A file has at most 10,000 fields.
		probed("Fields with a column of their own", "About 280", counts(limitProbe{size: 280, times: 35, beyond: "^only 280$"}, "{}", "r")),
		testedBy("Snapshots that a switch waits for", "Those on the same server, from the second build on", "projectors/postgres.TestPromotionWaitsForOlderSnapshots"),
		probed("Fields in the SQL view", "The first 1,500", counts(limitProbe{size: 1500, times: 6, beyond: "^only 1500$"}, "{}", "v")),
		probed("Fields of one index", "The first 31 of its list", counts(limitProbe{size: 31, beyond: "^only 31$"}, "{indexes: [[§]]}", "i")),
		probed("Bytes of a document in the fields of one index", "About 2,500", limitProbe{size: 2500, margin: 200, within: `"total":1,`, beyond: `"total":1,`,
			setup: withView("postgres: {indexes: [[id, body]]}, fields: {id: , body: {as: keyword}}"),
			try:   tryRead(withNumber("INSERT INTO t (id, body) VALUES (§, 'a' || "+incompressible+")"), "search?size=0&filter=id:§+body:a*")}),
	}
}

// accessLimits are the limits of rules and claims.
func accessLimits() []limitRow {
	ruled := func(rules string) func(*limitSite) {
		return func(s *limitSite) {
			withView("cache: {lookups: [parent]}, fields: {id: , parent: , body: {as: keyword}, "+
				"parts: {many: parts, on: {parent: id}, value: id, where: row.body != null}}, access: ["+rules+"]", limitParts)(s)
			s.edit("views: [", "access: {keys: {first: {sha256: ['"+hashOfKey("first")+"'], claims: {id: 0}}}}\nviews: [")
		}
	}
	// reads adds rows and a key, and reads a path with that key.
	reads := func(statements, settings limitInput, path string) func(*limitSite, int) string {
		return func(s *limitSite, n int) string {
			key := fmt.Sprintf("lnt_%043d", n)
			s.edit("keys: {", fmt.Sprintf("keys: {k%d: {sha256: [%q], %s}, ", n, hashOfKey(key), settings(n)))
			s.want(s.t, 0, "", "apply", "--wait")
			s.commit(statements(n))
			return s.request(key, http.MethodGet, withNumber("/v1/views/v"+path)(n), "")
		}
	}
	oneRow, longRow := withNumber("INSERT INTO t (id, body) VALUES (§, 'v0')"), withNumber("INSERT INTO t (id, body) VALUES (§, repeat('a', §))")
	byBody := ruled("{rule: r, rows: {body: user.bodies}, fields: [id, parent]}")
	claims := func(p limitProbe, statements limitInput) limitProbe {
		p.setup, p.within, p.beyond = ruled("{rule: r, rows: {id: user.id}, fields: [id]}"), "^200 ", "^503 "
		p.try = reads(statements, withNumber("claims: {n: '§'}, claims_from: {view: v, id: user.n, claims: [id, body, parts]}"), "/§")
		return p
	}
	const costly = "size(lists.range(int(user.n))) > 0"
	return []limitRow{
		probed("Values of one field in rows", "1,024", limitProbe{size: 1024, setup: byBody, within: "^200 ", beyond: "^404 ",
			try: reads(oneRow, withItems("claims: {bodies: [§]}", "v#", ", "), "/§")}),
		probed("One such value", "400 bytes", limitProbe{size: 400, setup: byBody, within: "^200 ", beyond: "^404 ",
			try: reads(longRow, withPadding("claims: {bodies: [§]}", "a", 0), "/§")}),
		probed("The cost of one expression of a rule", "100,000",
			limitProbe{size: 100_000, margin: 1000, try: reads(oneRow, withNumber("claims: {n: §}"), "/§"), within: "^200 ", beyond: "^404 .*view_not_found",
				setup: ruled("{rule: r, when: '" + costly + "', rows: all, fields: all}")},
			limitProbe{size: 100_000, margin: 1000, try: reads(oneRow, withNumber("claims: {n: §, role: a}"), "/§"), within: "^200 ", beyond: "^404 ",
				setup: ruled(`{rule: r, when: has(user.role), rows: {body: "` + costly + ` ? 'v0' : ''"}, fields: all}, {rule: later, when: has(user.n), rows: all, fields: all}`)}),
		probed("The document with a caller's claims", "256 KiB, from 20,000 rows of together 20 MiB",
			claims(limitProbe{size: 256 << 10, margin: 100, memory: 1000 << 20}, longRow),
			claims(limitProbe{size: 20_000, times: 10}, withParts("§ - 1", "0")),
			claims(limitProbe{size: 20 << 20, margin: 1 << 20, times: 4, memory: 1000 << 20}, withParts("§ >> 20", "1 << 20"))),
		probed("Forbidden documents that one page", "10,000", limitProbe{size: 10_000, times: 10, setup: byBody, within: "^200 ", beyond: "^422 ",
			try: reads(withNumber("INSERT INTO t (id, parent) SELECT § * 20000 + g, § FROM generate_series(1, §) g"),
				withNumber("claims: {bodies: [a]}"), "?parent=§")}),
	}
}
