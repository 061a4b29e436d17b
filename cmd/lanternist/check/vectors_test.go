package check

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/embedtest"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
)

const embeddedText = "{view: t, from: public.t, fields: {name: }, search: {}, text: {}, embedding: {embedder: e, model: m, dimensions: %d, document: '{name}'}}"

func embeddedView(t *testing.T, dimensions int) *views.View {
	return sinktest.Compile(t, fmt.Sprintf(embeddedText, dimensions),
		&row.Schema{OID: 102, Namespace: "public", Name: "t", Key: []int{0}, Identity: 'd', Columns: []row.Column{sinktest.Column("name", "text", row.String)}})
}

func TestSQLLetsTheRoleUsePgvector(t *testing.T) {
	for fix, setup := range map[string]string{
		"CREATE EXTENSION IF NOT EXISTS vector": `SELECT`,
		`GRANT USAGE ON SCHEMA "Add ons"`:       `CREATE SCHEMA "Add ons"; CREATE EXTENSION vector SCHEMA "Add ons"`,
	} {
		db := devstack.Postgres(t, devstack.WithVectors())
		role := db.Name() + "_reader"
		db.Exec(setup, `CREATE TABLE t (name text PRIMARY KEY)`, `CREATE ROLE `+role+` LOGIN PASSWORD 'p'`, `CREATE SCHEMA v AUTHORIZATION `+role)
		t.Cleanup(func() { db.Exec(`DROP OWNED BY `+role, `DROP ROLE `+role) })
		address, err := url.Parse(db.URL())
		if err != nil {
			t.Fatal(err)
		}
		address.User = url.UserPassword(role, "p")
		t.Setenv("URL", address.String())
		settings := fmt.Sprintf("source: {url: '${URL}', slot: %s, tables: [public.t]}\npostgres: {url: '${URL}', schema: v}\nviews: [t.yaml]\n"+
			"embedders: {e: {url: '%s', model: m, dimensions: 2}}", db.Name(), embedtest.New(t, 2).URL())
		run := func() *Report { return runWith(t, settings, map[string]string{"t.yaml": fmt.Sprintf(embeddedText, 2)}) }

		r := run()
		if !strings.Contains(fmt.Sprintf("%+v", r.Problems), fix) {
			t.Errorf("got %+v, want the fix %s", r.Problems, fix)
		}
		if err := createEmbedded(t, address.String()); !strings.Contains(sink.Hint(err), fix) {
			t.Errorf("the daemon gets %v with the hint %q, want %s", err, sink.Hint(err), fix)
		}
		db.Exec(r.SQL, r.SQL)
		if problems, err := run().Problems, createEmbedded(t, address.String()); len(problems) > 0 || err != nil {
			t.Errorf("got %+v and %v after:\n%s", problems, err, r.SQL)
		}
	}
}

// createEmbedded creates a generation with vectors, as the daemon does.
func createEmbedded(t *testing.T, address string) error {
	client, err := sinks.PostgresClient(&config.Config{Postgres: &config.Postgres{URL: config.NewSecret(address), Schema: "v", Connections: 2}}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	view := embeddedView(t, 2)
	_, err = client.Store(view).Create(t.Context(), sink.Info{Number: 1, Hash: view.Hash(), Epoch: "7-1"})
	return err
}

func TestLeastVersionOfTheSearchEngine(t *testing.T) {
	for _, c := range []struct {
		distribution, number, lucene string
		dimensions                   int
		want                         string
	}{
		{"", "", "", 384, ""}, // it refuses to tell
		{"", "8.1.0", "", 384, "Elasticsearch 8.4 or later"},
		{"", "8.3.3", "", 384, "Elasticsearch 8.4 or later"},
		{"", "8.4.0", "", 1024, ""},
		{"", "8.7.1", "", 1025, "Elasticsearch 8.8 or later"},
		{"", "8.8.0", "", 2000, ""},
		{"", "9.0.0", "", 2000, ""},
		{"opensearch", "2.11.1", "9.7.0", 384, "OpenSearch 2.12 or later"},
		{"opensearch", "7.10.2", "9.7.0", 384, "OpenSearch 2.12 or later"},
		{"opensearch", "2.12.0", "9.9.2", 384, ""},
		{"opensearch", "7.10.2", "9.12.1", 384, ""},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if c.distribution == "" {
				w.Header().Set("X-Elastic-Product", "Elasticsearch")
			}
			switch r.URL.Path {
			case "/":
				if c.number == "" {
					w.WriteHeader(http.StatusMethodNotAllowed)
				}
				fmt.Fprintf(w, `{"version": {"distribution": %q, "number": %q, "lucene_version": %q}}`, c.distribution, c.number, c.lucene)
			case "/_cluster/health":
				fmt.Fprint(w, `{"status": "green"}`)
			case "/_security/user/_has_privileges":
				fmt.Fprint(w, `{"cluster": {"monitor": true, "manage_index_templates": true}}`)
			default:
				fmt.Fprint(w, `{}`)
			}
		}))
		cfg := &config.Config{Elasticsearch: &config.Elasticsearch{URL: config.NewSecret(server.URL)}}
		problems := checkSearch(t.Context(), cfg, []*views.View{embeddedView(t, c.dimensions)})
		if len(problems) != min(1, len(c.want)) || c.want != "" && (!strings.Contains(problems[0].What, c.want) || problems[0].Fix == "") {
			t.Errorf("%+v: got %+v", c, problems)
		}
		server.Close()
	}
}
