package main

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/jwttest"
	"github.com/lanternist/lanternist/views"
)

const explainedView = `
view: orders
from: orders
fields: [id, tenant, margin]
cache: {}
access:
  - {rule: manager, when: "'manager' in user.roles", rows: all, fields: all, history: true}
  - {rule: member, when: has(user.tenant), rows: {tenant: user.tenant}, fields: [id, tenant]}
`

const explainSecret = "0123456789abcdef0123456789abcdef"

// explainConfig writes a configuration whose source cannot be reached.
func explainConfig(t *testing.T, listen string) (file string) {
	t.Setenv("SHOP_SECRET", explainSecret)
	dir := t.TempDir()
	file = filepath.Join(dir, "lanternist.yaml")
	hash := func(digit string) string { return `["` + strings.Repeat(digit, 64) + `"]` }
	for name, text := range map[string]string{"orders.yaml": explainedView, "lanternist.yaml": `
source: {url: "postgres://127.0.0.1:1/shop", tables: [public.orders]}
postgres: {url: "postgres://127.0.0.1:1/shop"}
http: {listen: "` + listen + `"}
views: [orders.yaml]
access:
  keys:
    acme: {sha256: ` + hash("a") + `, claims: {tenant: acme}}
    former: {sha256: ` + hash("b") + `, claims: {tenant: acme}, expires: 2020-01-31}
    metrics: {sha256: ` + hash("c") + `, scopes: [monitor]}
  issuers:
    shop: {issuer: shop, audience: ` + jwttest.Audience + `, secret: "${SHOP_SECRET}", claims: {tenant: jwt.tenant, roles: jwt.roles}}
`} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return file
}

func tokenFile(t *testing.T, claims map[string]any) string {
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte("Bearer "+jwttest.Signed(t, explainSecret, "shop", claims)+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestExplainRefuses(t *testing.T) {
	file := explainConfig(t, "127.0.0.1:1")
	for _, c := range []struct {
		args string
		code int
		want string
	}{
		{"orders", exitBadInput, "name the end user"},
		{"orders --claims {} --key acme", exitBadInput, "--key"},
		{"orders --claims {} --expect hidden", exitBadInput, `one of "visible","forbidden" but got`},
		{"order --claims {}", exitBadInput, `did you mean "orders"?`},
		{"orders --claims null", exitBadInput, "not a JSON object"},
		{"orders --claims {}{}", exitBadInput, "not a JSON object"},
		{"orders --key acme --issuer shop", exitBadInput, "--issuer needs --claims"},
		{"orders --claims {} --issuer shop", exitBadInput, `no issuer "shop" with claims_from`},
		{"orders --key acne", exitBadInput, `did you mean "acme"?`},
		{"orders --key lnt_marker", exitBadInput, "not a name in access.keys"},
		{"orders --key metrics", exitBadInput, "has scopes"},
		{"orders --key former --expect forbidden", exitFailed, "expired at 2020-"},
		{"orders --token-file eyJ.marker.x", exitBadInput, "cannot be opened"},
		{"orders --expect forbidden --token-file " + tokenFile(t, map[string]any{"exp": 1000}), exitFailed, "the token is refused: the token has expired"},
		{"orders --key acme", exitBadInput, "read the tables of the source"},
	} {
		code, _, stderr := lanternist(strings.Fields("access explain --config " + file + " " + c.args)...)
		if code != c.code || !strings.Contains(stderr, c.want) || strings.Contains(stderr, "marker") {
			t.Errorf("%s: exit code %d: %s", c.args, code, stderr)
		}
	}
}

func TestExplainPrints(t *testing.T) {
	cfg, err := config.Load(explainConfig(t, "127.0.0.1:1"))
	if err != nil {
		t.Fatal(err)
	}
	def, err := definitionNamed(cfg, "orders")
	if err != nil {
		t.Fatal(err)
	}
	table := &row.Schema{ID: 1, OID: 1, Namespace: "public", Name: "orders", Key: []int{0}}
	for _, name := range []string{"id", "tenant", "margin"} {
		table.Columns = append(table.Columns, row.Column{Name: name, Type: row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}})
	}
	compiled, err := views.Compile([]*views.Definition{def}, []*row.Schema{table})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		cmd          accessExplainCmd
		result, want string
	}{
		{accessExplainCmd{Key: "acme", ID: "42"}, resultVisible, `
manager  undecided: user.roles is absent, so it limits the later rules
member   applies: tenant:acme
hidden   margin
42       visible: {"id":"42","tenant":"acme"}
`},
		{accessExplainCmd{Claims: `{"roles": [], "tenant": [9007199254740993, "a\nb", "a b"]}`, ID: "42"}, resultForbidden, `
manager  skipped: when is false
member   applies: tenant:9007199254740993,a\nb,"a b"
hidden   margin
42       forbidden: tenant does not match 9007199254740993,a\nb,"a b"
`},
		{accessExplainCmd{Claims: `{"roles": ["manager"]}`}, resultVisible, `
manager  applies: all documents
history  visible: the earlier states that meet the rule
`},
		{accessExplainCmd{TokenFile: tokenFile(t, map[string]any{"tenant": ""})}, resultForbidden, `
user.roles  absent: no such key: roles
manager     undecided: user.roles is absent, so it limits the later rules
member      applies: no documents
orders      forbidden: user.tenant is empty
`},
		{accessExplainCmd{Claims: `{"roles": "manager", "tenant": null}`}, resultForbidden, `
manager  undecided: 'manager' in user.roles has failed: no such overload, so it limits the later rules
member   undecided: user.tenant is missing or has another type, so it limits the later rules
orders   forbidden: no rule applies
`},
	} {
		e := explanation{view: compiled[0], declared: def.Rules(), id: c.cmd.ID, document: []byte(`{"id":"42","tenant":"acme","margin":"7"}`)}
		p, absent, err := c.cmd.user(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		e.claims, e.absent = p.Claims, absent
		var out strings.Builder
		if result := e.print(&out); result != c.result || "\n"+out.String() != c.want {
			t.Errorf("%s:\n%swant %s:%s", result, out.String(), c.result, c.want)
		}
	}
}

// A document that the daemon did not compose completely is neither visible nor forbidden.
func TestExplainNeedsTheDocument(t *testing.T) {
	for answer, want := range map[string]string{
		`{"documents": [{"id": "42"}]}`:                        `has no document "42"`,
		`{"documents": [{"error": "division by zero"}]}`:       "cannot be composed: division by zero",
		`{"problems": [{"text": "no table"}]}`:                 "cannot compile view orders: no table",
		`{"notes": ["rows"], "documents": [{"document": {}}]}`: "may be incomplete",
	} {
		api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, answer) }))
		cfg, loading := config.Load(explainConfig(t, api.Listener.Addr().String()))
		def, parsing := definitionNamed(cfg, "orders")
		if err := errors.Join(loading, parsing); err != nil {
			t.Fatal(err)
		}
		if _, err := previewDocument(t.Context(), cfg, def, "42", "--id"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", answer, err)
		}
		api.Close()
	}
}
