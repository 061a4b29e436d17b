package e2e

import (
	"fmt"
	"net/http"
	"strings"
)

// requestLimits are the limits of requests and of SQL functions.
func requestLimits() []limitRow {
	const search, live = "GET /v1/views/v/search?", "GET /v1/live/v?filter="
	naming := func(text string, p limitProbe) limitProbe {
		p.beyond = "^431 |^422 .*" + text
		return p
	}
	fuzzy := func(size int, text limitInput) limitProbe {
		p := inRequest(size, text)
		p.setup = func(s *limitSite) {
			s.addItems()
			s.addElasticsearch()
		}
		return p
	}
	return []limitRow{
		probed("Length of q", "4 KiB", inRequest(4<<10, withPadding(search+"q=a§b", "+", 2))),
		probed("Words in q", "128", inRequest(128, withItems(search+"q=§", "w#", "+"))),
		probed("The characters (", "128", inRequest(128, withLevels(search+"q=§", "(", "lamp", ")"))),
		probed("A prefix in q", "1,000 bytes", inRequest(1000, withPadding(search+"q=§*", "a", 0))),
		probed("Words with ~", "16", fuzzy(16, withItems(search+"q=§", "w#~1", "+"))),
		probed("Words with ~, together", "128 bytes", fuzzy(128, withPadding(search+"q=lamp~1+§~1", "a", 4))),
		probed("Length of filter", "16 KiB", inRequest(16<<10, withPadding(search+"filter=word:§", "a", 5))),
		probed("Conditions in filter", "64",
			inRequest(64, withItems(search+"filter=§", "id:1", "+")), inRequest(64, withItems(search+"filter=(§)", "id:#", "+|+"))),
		probed("Levels of parentheses", "4", inRequest(4, withLevels(search+"filter=§", "(", "id:1", ")"))),
		probed("Values of one condition", "1,024", inRequest(1024, withItems(search+"filter=id:§", "#", ","))),
		testedBy("Ids in pin", "100", "test/e2e.TestVariants"),
		testedBy("Elements of one hit", "100", "test/e2e.TestVariants"),
		probed("facets, stats, distinct and ranges", "16", inRequest(16, func(n int) string {
			return search + "stats=id&ranges=price:1&facets=" + strings.Repeat("id,", max(n-19, 0)) + numberedList(min(n-2, 17), "f#", ",")
		})),
		probed("Bounds of one ranges", "64", inRequest(64, withItems(search+"ranges=id:§", "#", ","))),
		probed("A search's keys in group_by", "4, and 16",
			inRequest(4, withItems(search+"group_by=§", "f#", ",")), inRequest(16, withItems(search+"group_by=id&stats=§", "f#", ","))),
		testedBy("Searches that a sink runs at once", "256 in Elasticsearch, and 6 of the default postgres.connections. Two fewer of those that take over 250 ms",
			"projectors/postgres.TestSlowSearchesDelayNoOtherWork", "projectors/search.TestSearchWaitsForThePartOfItsCaller", "views/query.TestLongSearchesLeavePlacesToShortOnes"),
		testedBy("Those of one caller", "One less, and for an end user 2: an eighth of its concurrent", "views/query.TestShareBoundsAllSearchesAndThoseOfOneCaller"),
		probed("group_size", "10,000", inRequest(10_000, withNumber(search+"group_by=id&group_size=§"))),
		testedBy("Groups that the daemon must order", "20,000, and 32 MiB from Postgres",
			"projectors/search.TestManyGroups", "projectors/search.TestGroupsInPostgresAreExactAndLimited"),
		probed("Paths in fields", "100, of 256 bytes each",
			inRequest(100, withItems(search+"fields=§", "attrs.#", ",")), inRequest(256, withPadding(search+"fields=attrs.§", "a", 6))),
		probed("The value of a filter with ~", "1,000 bytes", inRequest(1000, withPadding(search+"filter=word~§", "a", 0))),
		probed("Documents that page reaches", "10,000", inRequest(10_000, withNumber(search+"size=1&page=§"))),
		probed("filter after values", "1 MiB", inRequest(1<<20, func(n int) string {
			values := (n + 16383) / 16384
			return "GET /v1/views/padded/search?filter=" + numberedList(max(values/640, 1), "code:"+numberedList(min(values, 640), "a", ","), "+")
		})),
		probed("Values in the filter of a live query", "Years 1 to 9999, zones up to 18 hours, numbers up to 1.8e308, bounds of 1,000 bytes",
			naming("filter", inRequest(9999, withNumber(live+"at<§-01-01"))),
			naming("filter", inRequest(18, withNumber(live+"at<2026-01-01T00:00:00-§:00"))),
			naming("filter", inRequest(308, withNumber(live+"price<1.7e§"))),
			inRequest(1000, withPadding(live+"word<§", "a", 0))),

		probed("Tables that such a request names", "64. A request that names none sends all",
			inRequest(64, withItems("POST /v1/consumers/q/existing-rows?§", "table=t", "&"))),
		probed("Documents in the console's preview", "20",
			inRequest(20, withNumber(`POST /v1/preview {"yaml": "{view: p, from: t, fields: [id], search: {}}", "limit": §}`)),
			inRequest(20, withItems(`POST /v1/preview {"yaml": "{view: p, from: t, fields: [id], search: {}}", "ids": [§]}`, `"#"`, ","))),

		probed("A subject or an owner", "512 bytes",
			inRequest(512, withPadding(`PUT /v1/locks/é§ {"owner": "o"}`, "s", 2)),
			inRequest(512, withPadding(`PUT /v1/locks/a {"owner": "é§"}`, "o", 2)),
			inLockCall(512, "repeat('s', §), 'o'"), inLockCall(512, "'b', repeat('o', §)")),
		probed("A reason", "1,024 bytes; over HTTP also 1,000 characters",
			inRequest(1000, withPadding(`PUT /v1/locks/c {"owner": "o", "reason": "§"}`, "r", 0)),
			inRequest(1024, withPadding(`PUT /v1/locks/c {"owner": "o", "reason": "§`+strings.Repeat("é", 50)+`"}`, "r", 100)),
			inLockCall(1024, "'c', 'o', '1 hour', repeat('r', §)")),
		probed("A lease over HTTP", "1 second to 365 days", inRequest(365, withNumber(`PUT /v1/locks/d {"owner": "o", "lease": "§d"}`))),
		probed("A lease in SQL", "100 years", inLockCall(100, "'e', 'o', '§ years'")),
	}
}

// inRequest returns a probe for a text with a method, a path and an optional body. The refusal must name the limit, or
// that of the whole request, filter or q.
func inRequest(size int, text limitInput) limitProbe {
	return limitProbe{size: size, within: "^20[02] ", beyond: fmt.Sprintf(`^(413|431) |^422 .* (%d|4096|16384)\D`, size),
		try: func(s *limitSite, n int) string {
			method, rest, _ := strings.Cut(text(n), " ")
			path, body, _ := strings.Cut(rest, " ")
			return s.request(limitToken, method, path, body)
		}}
}

func inLockCall(size int, arguments string) limitProbe {
	return limitProbe{size: size, within: "<nil>", beyond: fmt.Sprintf("a lock needs .* %d ", size), try: func(s *limitSite, n int) string {
		_, err := s.Pool.Exec(s.t.Context(), withNumber("SELECT lanternist.lock("+arguments+")")(n))
		return fmt.Sprint(err)
	}}
}

// preview returns the preview of one document of the table t.
func (s *limitSite) preview(fields string, id int) string {
	view := "{view: p, from: t, search: {}, " + fields + "}"
	return s.request(limitToken, http.MethodPost, "/v1/preview", fmt.Sprintf(`{"yaml": %q, "ids": ["%d"]}`, view, id))
}
