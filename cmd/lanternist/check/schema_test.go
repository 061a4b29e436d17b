package check

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
)

const (
	itemTables = `CREATE TABLE items (id int PRIMARY KEY, name text, stock int, shown bool, secret text);
		ALTER TABLE items ENABLE ROW LEVEL SECURITY;
		CREATE TABLE tags (id int PRIMARY KEY)`
	itemView = "view: item\nfrom: public.items\nwhere: row.shown\nsearch: {}\ncache: {}\nfields: {name: , stock: }\n"
)

// project is a checkout with its database. Its role has no privileges and cannot write. Its secrets are not set, and a
// request to its daemon or its services fails the test.
type project struct {
	t                *testing.T
	db               *devstack.Database
	dir, file, saved string
	service          string
}

func newProject(t *testing.T, server *devstack.Server, mode string) *project {
	service := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("request for %s", r.URL) }))
	t.Cleanup(service.Close)
	p := &project{t: t, db: server.Database(), dir: t.TempDir(), service: service.Listener.Addr().String()}
	p.file, p.saved = filepath.Join(p.dir, "lanternist.yaml"), filepath.Join(p.dir, "before.json")
	p.db.Exec(itemTables, fmt.Sprintf("CREATE ROLE %s LOGIN PASSWORD 'p'; ALTER ROLE %[1]s SET default_transaction_read_only = on", p.db.Name()))
	p.configure(mode)
	p.write("item.view", itemView)
	if r := Save(t.Context(), p.file, p.saved); len(r.Problems) > 0 || r.Saved == "" {
		t.Fatalf("Save: %+v", r)
	}
	return p
}

func (p *project) configure(mode string) {
	source, err := url.Parse(p.db.URL())
	if err != nil {
		p.t.Fatal(err)
	}
	source.User = url.UserPassword(p.db.Name(), "p")
	p.t.Setenv("SOURCE_URL", source.String())
	p.write("lanternist.yaml", fmt.Sprintf(`
source: {url: "${SOURCE_URL}", tables: [public.*], exclude_columns: [public.items.secret], schema_change: %s}
elasticsearch: {url: "http://%s", api_key: "${UNSET_KEY}"}
redis: {url: "${UNSET_REDIS}"}
http: {listen: %[2]q, token: "${UNSET_TOKEN}"}
embedders: {small: {url: "http://%[2]s", model: small, dimensions: 8}}
events: {consumers: {hook: {to: {webhook: "http://%[2]s"}}}}
views: ["*.view"]
`, mode, p.service))
}

func (p *project) write(name, text string) {
	if err := os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o600); err != nil {
		p.t.Fatal(err)
	}
}

// expect compares the outcomes and the verdict of a report, and looks for a text in it.
func (p *project) expect(r *Report, outcomes string, fails bool, text string) {
	p.t.Helper()
	var got []string
	for _, v := range r.Views {
		none := &daemon.Effect{Outcome: "-"}
		got = append(got, fmt.Sprint(v.View, " ", cmp.Or(v.Migration, none).Outcome, " ", cmp.Or(v.Apply, none).Outcome))
	}
	all, err := json.Marshal(r)
	if err != nil || strings.Join(got, ", ") != outcomes || anyBlocks(r.Problems) != fails || !strings.Contains(string(all), text) {
		p.t.Errorf("got %q; want %q, failure %t and %q in:\n%s", got, outcomes, fails, text, all)
	}
}

func (p *project) predict() *Report { return Predict(p.t.Context(), p.file, p.saved) }

func stockPostgres(t *testing.T) *devstack.Server {
	return devstack.PostgresServer(t, servers.PostgresOptions{Settings: map[string]string{"wal_level": "replica"}})
}

func TestPredict(t *testing.T) {
	server := stockPostgres(t)
	edit := func(from, to string) string { return strings.Replace(itemView, from, to, 1) }
	const rename, drop = "ALTER TABLE items RENAME name TO title", "ALTER TABLE items DROP shown"
	for name, c := range map[string]struct {
		mode, migration, view, outcomes string
		fails                           bool
		text                            string
	}{
		"followed rename":   {"follow", rename, "", "item continues -", false, "{column: title}"},
		"corrected rename":  {"follow", rename, edit("name: ", "name: {column: title}"), "item continues continues", false, "renamed to title"},
		"unfollowed rename": {"evolve", rename, "", "item pauses refused", true, "was renamed"},
		"dropped filter":    {"follow", drop, "", "item pauses refused", true, "item.view:3"},
		"removed filter":    {"follow", drop, edit("where: row.shown\n", ""), "item pauses rebuilt", false, "between the migration and"},
		"wider type":        {"follow", "ALTER TABLE items ALTER stock TYPE bigint", "", "item rebuilt -", false, "integer to bigint"},
		"other type":        {"evolve", "ALTER TABLE items ALTER stock TYPE text", "", "item pauses rebuilt", true, "schemas ack"},
		"halt":              {"halt", "ALTER TABLE items ADD color text", "", "item pauses continues", false, "schemas ack"},
		"halt and break":    {"halt", drop, "", "item pauses refused", true, "no longer exists"},
		"lost identity":     {"follow", "ALTER TABLE items REPLICA IDENTITY NOTHING", "", "item pauses pauses", true, "REPLICA IDENTITY DEFAULT"},
		"dropped table":     {"follow", "DROP TABLE items", "", "item pauses refused", true, "no longer exists"},
		"renamed secret":    {"follow", "ALTER TABLE items RENAME secret TO hash", "", "item continues -", false, "stays excluded"},
		"renamed view":      {"follow", "SELECT", edit("view: item", "view: ware"), "item continues removed, ware - added", false, ""},
		"missing migration": {"follow", "SELECT", edit("name: ", "color: "), "item continues refused", true, "color"},
	} {
		t.Run(name, func(t *testing.T) {
			p := newProject(t, server, c.mode)
			p.db.Exec(c.migration)
			p.write("item.view", cmp.Or(c.view, itemView))
			p.expect(p.predict(), c.outcomes, c.fails, c.text)
		})
	}
	t.Run("changed setting", func(t *testing.T) {
		p := newProject(t, server, "evolve")
		p.db.Exec(rename)
		p.configure("follow")
		p.expect(p.predict(), "item pauses refused", true, "uses the saved settings")
	})
	t.Run("outdated file is corrected", func(t *testing.T) {
		p := newProject(t, server, "follow")
		p.db.Exec(rename)
		p.expect(Schema(t.Context(), p.file), "", true, "item.view:6")
		p.expect(Save(t.Context(), p.file, p.saved), "", false, "item.view:6")
		p.expect(p.predict(), "item unknown refused", true, "item.view:6")
		p.write("item.view", edit("name: ", "title: "))
		p.expect(p.predict(), "item unknown unknown", false, "nothing is predicted")
	})
}

func TestPredictRefusesOtherFiles(t *testing.T) {
	server := stockPostgres(t)
	other, p := newProject(t, server, "follow"), newProject(t, server, "follow")
	p.expect(Predict(t.Context(), p.file, other.saved), "", true, "another database")
	p.expect(Predict(t.Context(), p.file, "testdata/schema-1.json"), "", true, "another database")
	p.db.Exec("DROP TABLE items, tags", itemTables)
	p.expect(p.predict(), "", true, "as by a reset")
	for text, want := range map[string]string{
		`{"lanternist_schema_format": 3}`:                                           "has format 3",
		`{"lanternist_schema_format": 1, "source_tables": ["a"], "tables": [null]}`: "damaged",
		`{"lanternist_schema_format": 1`:                                            "damaged",
		`{"name": "shop"}`:                                                          "not written by --save",
	} {
		p.write("before.json", text)
		p.expect(p.predict(), "", true, want)
		p.expect(Save(t.Context(), p.file, p.saved), "", true, "not replaced")
	}
}

func TestRecreatedPublicationHasOneFix(t *testing.T) {
	finding := kind.Problem{Code: "publication-recreated", Fix: "lanternist source accept-gap"}
	if got := withFindings([]kind.Problem{{Code: "slot-before-publication"}}, finding); len(got) != 1 || got[0] != finding {
		t.Errorf("got %+v", got)
	}
}
