package httpapi

import (
	"flag"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/test/accesstest"
)

var updateMatrix = flag.Bool("update-matrix", false, "write testdata/matrix.txt")

const (
	matrixFile = "testdata/matrix.txt"
	matrixHead = `# The callers that pass the gate, for each route. A key is named after its scopes. "!" marks an audited call.
# Review each change. To write the file: go test ./httpapi -run TestMatrix -update-matrix
`
)

// matrixRows returns a request for each route, and those whose parameters change what they need.
func matrixRows() (rows []accesstest.Row) {
	names := strings.NewReplacer("{view}", "orders", "{queue}", "mail", "{stream}", "order-1", "{consumer}", "billing")
	for _, line := range slices.Concat(route.Patterns(), []string{
		"GET /v1/events?consumer=billing", "GET /v1/events/stream?consumer=billing", "GET /v1/events?consumer=",
		"GET /v1/events?consumer=billing&consumer=other", "GET /v1/events?consumer=billing&consumer=other;",
		"GET /v1/views/orders/x?as_of=0/0", "GET /v1/views/orders/x?%61s_of=0/0;",
		"POST /v1/streams/order-1?project=orders", "POST /v1/streams/order-1?project=orders;",
		"POST /v1/streams/orders-1", "POST /v1/streams/order", "POST /v1/streams/-order",
		"POST /v1/cluster/step-down?adopt", "POST /v1/cluster/step-down?adopt=1", "POST /v1/cluster/step-down?adopt=false",
		"GET /v1/views/orders/x%2Fsources", "GET /v1/views/orders%2F..%2Fother/x",
	}) {
		method, target, _ := strings.Cut(regexp.MustCompile(`\{\w+\}`).ReplaceAllString(names.Replace(line), "x"), " ")
		rows = append(rows, accesstest.Row{Method: method, Target: target})
	}
	slices.SortFunc(rows, func(a, b accesstest.Row) int { return strings.Compare(a.Target+" "+a.Method, b.Target+" "+b.Method) })
	return rows
}

// escapeLetters escapes the letters from g to z in the path of a target.
func escapeLetters(target string) string {
	path, query, _ := strings.Cut(target, "?")
	return regexp.MustCompile(`[g-z]`).ReplaceAllStringFunc(path, func(c string) string { return fmt.Sprintf("%%%X", c) }) + "?" + query
}

func TestMatrix(t *testing.T) {
	t.Parallel()
	g := newGuarded(t, slog.LevelDebug, func(cfg *route.Config) { cfg.Prefix, cfg.Listen = "/api", "127.0.0.1:0" })
	entrance, err := Enter(t.Context(), *g.server.cfg, g.log.Logger(slog.LevelDebug))
	must(t, err)
	defer func() { must(t, entrance.Close()) }()
	probe := func(handler http.Handler, row accesstest.Row, change func(string) string) string {
		return row.Probe(t, accesstest.Callers, func(target, authorization string) (int, bool) {
			r, answer := httptest.NewRequestWithContext(t.Context(), row.Method, change(target), nil), httptest.NewRecorder()
			r.Header.Set("Authorization", authorization)
			handler.ServeHTTP(answer, r)
			logged := g.log.Take()
			if strings.Contains(logged+answer.Body.String(), accesstest.Secret) {
				t.Errorf("%s %s shows a credential: %s\n%s", row.Method, target, logged, answer.Body)
			}
			return answer.Code, strings.Contains(logged, "phase=end")
		})
	}
	same := func(target string) string { return target }
	text := matrixHead
	for _, row := range matrixRows() {
		want := probe(g.server.Handler(), row, same)
		text += fmt.Sprintf("%-6s %-52s %s\n", row.Method, row.Target, want)
		variants := map[string]string{
			"with the prefix": probe(g.server.Handler(), row, func(target string) string { return "/api" + target }),
			"while starting":  probe(entrance.http.Handler, row, same),
		}
		if !strings.HasPrefix(row.Target, "/ui") { // which is public only by its plain path
			variants["escaped"] = probe(g.server.Handler(), row, escapeLetters)
		}
		if row.Method == http.MethodGet {
			variants["as HEAD"] = probe(g.server.Handler(), accesstest.Row{Method: http.MethodHead, Target: row.Target}, same)
		}
		for name, got := range variants {
			if got != want {
				t.Errorf("%s %s %s permits %s, and otherwise %s", row.Method, row.Target, name, got, want)
			}
		}
	}
	if *updateMatrix {
		must(t, os.WriteFile(matrixFile, []byte(text), 0o644))
	}
	reviewed, err := os.ReadFile(matrixFile)
	must(t, err)
	for line := range strings.Lines(text) {
		if !strings.Contains(string(reviewed), line) {
			t.Errorf("%s lacks: %s", matrixFile, line)
		}
	}
	if string(reviewed) != text {
		t.Errorf("%s differs; write it with -update-matrix, and review the change", matrixFile)
	}
}
