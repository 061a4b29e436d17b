package e2e

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/jwttest"
)

const (
	invoicesSchema = `
CREATE TABLE invoices (id int PRIMARY KEY, tenant text NOT NULL, region text NOT NULL DEFAULT 'north', status text NOT NULL DEFAULT 'open',
	note text NOT NULL DEFAULT 'a note', parts int NOT NULL DEFAULT 1);
INSERT INTO invoices (id, tenant) VALUES (1, 'acme'), (2, 'acme'), (3, 'zenith'), (4, 'acme');
`
	// invoiceView cannot be composed if parts is 0. Its arguments are a further field, and the rows and fields of its rule.
	invoiceView = `view: invoice
from: public.invoices
fields:
  id:
  tenant:
  status:
  note:
  share: {cel: "100 / row.parts"}
  %s
cache: {lookups: [status]}
access:
  - {rule: tenant, rows: {%s}, fields: [%s]}
`
	invoicesToken = "the-token-of-the-operator"
)

// invoices is an installation whose view has a rule, with the JWTs of two tenants.
type invoices struct {
	*installation
	daemon       *daemon
	acme, zenith string
}

// startInvoices starts a daemon. It needs no Elasticsearch.
func startInvoices(t *testing.T) *invoices {
	t.Helper()
	provider := jwttest.New(t)
	in := &invoices{acme: provider.Token(map[string]any{"sub": "ada", "org": "acme"}), zenith: provider.Token(map[string]any{"sub": "bob", "org": "zenith"})}
	in.installation = install(t, options{search: "none", tables: []string{"public.invoices"}, more: fmt.Sprintf(`access:
  issuers:
    shop: {issuer: %q, audience: %s, claims: {tenant: jwt.org, region: "'north'"}}
  limits: {rate: 10000, burst: 10000}
`, provider.URL, jwttest.Audience)})
	in.replace("elasticsearch: {", "# elasticsearch: {")
	in.replace("http: {", `http: {token: "${API_TOKEN}", `)
	in.environment = append(in.environment, "API_TOKEN="+invoicesToken)
	in.database.Exec(invoicesSchema)
	in.writeView("", "tenant: user.tenant", "id, status, note")
	in.daemon = in.startBinary(harness.Binary(t))
	check(t, in.daemon.API(in.base, invoicesToken).Await(t.Context(), harness.Working, readyWithin))
	return in
}

func (in *invoices) writeView(field, rows, fields string) {
	in.write("views/invoice.yaml", fmt.Appendf(nil, invoiceView, field, rows, fields))
}

// readAs returns the status and the body of a read of the view.
func (in *invoices) readAs(credential, path string) string {
	in.t.Helper()
	req, err := http.NewRequestWithContext(in.t.Context(), http.MethodGet, in.base+"/v1/views/invoice"+path, nil)
	if err != nil {
		in.t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+credential)
	res, err := client.Do(req)
	if err != nil {
		in.t.Fatal(err)
	}
	body, err := io.ReadAll(res.Body)
	if err := errors.Join(err, res.Body.Close()); err != nil {
		in.t.Fatal(err)
	}
	return fmt.Sprintf("%d %s", res.StatusCode, body)
}

// wantRead checks the beginning of what readAs returns.
func (in *invoices) wantRead(credential, path, want string) {
	in.t.Helper()
	if got := in.readAs(credential, path); !strings.HasPrefix(got, want) {
		in.t.Errorf("%s:\n got %s\nwant %s", path, got, want)
	}
}

// generations returns the numbers of the view's generations.
func (in *invoices) generations() []string {
	return regexp.MustCompile(`"number":\d+`).FindAllString(in.readAs(invoicesToken, "/generations"), -1)
}

// after executes a statement, and returns the query of a read that reflects it.
func (in *invoices) after(sql string) string {
	in.database.Exec(sql)
	return "?wait=30s&after=" + in.position()
}

// parkMoved gives invoice 4 to another tenant in a change that becomes a dead letter. It returns what the former tenant
// still reads of it.
func (in *invoices) parkMoved() (problems []string) {
	after := in.after(`UPDATE invoices SET tenant = 'zenith', parts = 0 WHERE id = 4`)
	in.wantRead(invoicesToken, "/4"+after+"&wait_for=sink", "503")
	in.wantRead(in.acme, "/4"+after, "404")
	in.wantRead(in.zenith, "/4"+after+"&wait_for=mirror", "404")
	for _, path := range []string{"/4", "?status=open"} {
		if got := in.readAs(in.acme, path); strings.Contains(got, `"id":4`) {
			problems = append(problems, fmt.Sprintf("the former tenant reads %s: %s", path, got))
		}
	}
	return problems
}

// TestRules follows the reads of two end users through changes of rows, rules and generations.
func TestRules(t *testing.T) {
	t.Parallel()
	in := startInvoices(t)
	in.wantRead(in.acme, "/1", `200 {"id":1,"status":"open","note":"a note"}`)
	in.wantRead(in.zenith, "/1", "404")
	in.wantRead(in.acme, "/search", "404")    // the view has no search section
	in.wantRead(in.acme, "/1/history", "403") // the rule lacks history: true

	after := in.after(`UPDATE invoices SET tenant = 'zenith' WHERE id = 2`)
	in.wantRead(in.zenith, "/2"+after+"&wait_for=mirror", `200 {"id":2,`)
	in.wantRead(in.acme, "/2"+after, "404")
	in.wantRead(in.zenith, after+"&status=open&limit=1", `200 {"documents":[{"id":"2",`)

	in.writeView("region:", "tenant: user.tenant", "id, status, note")
	in.want(t, 0, "", "apply", "--wait")

	// An edited rule applies at once, and rebuilds nothing.
	before := in.generations()
	in.writeView("region:", "tenant: user.tenant", "id, status")
	in.want(t, 0, "", "apply", "--wait")
	in.wantRead(in.acme, "/1", `200 {"id":1,"status":"open"}`)
	if got := in.generations(); len(got) != 2 || !slices.Equal(got, before) {
		t.Errorf("the generations were %s, and are %s", before, got)
	}

	// With an alternative, Ada also reads invoice 3 of the other tenant.
	in.writeView("region:", "any: [{tenant: user.tenant}, {id: 3}]", "id, status")
	in.want(t, 0, "rows.any[1]", "apply", "--wait")
	for path, status := range map[string]string{"/1": "200", "/2": "404", "/3": "200"} {
		in.wantRead(in.acme, path, status)
	}
	in.want(t, 0, "forbidden: tenant does not match acme; id does not match 3", "access", "explain", "invoice", "--claims", `{"tenant": "acme"}`, "--id", "2")

	// A rule must not show a field while the documents have its earlier values.
	in.write("views/invoice.yaml", fmt.Appendf(nil, strings.Replace(invoiceView, "note:", `note: {cel: "'***'"}`, 1), "region:", "tenant: user.tenant", "id, note"))
	in.want(t, 2, "would show the earlier values of note", "apply")
	in.wantRead(in.acme, "/1", `200 {"id":1,"status":"open"}`)
	in.writeView("region:", "tenant: user.tenant", "id, status]}\n  - {rule: late, rows: all, fields: [id]}\n  - {rule: last, rows: all, fields: [id")
	in.want(t, 0, `rule "last" never applies`, "apply", "--dry-run")
	in.writeView("region:", "tenant: user.tenant", "id, status")

	// The older generation was built while the note was visible.
	in.want(t, 0, "live now", "rebuild", "--rollback", "invoice")
	in.wantRead(invoicesToken, "/1", `200 {"id":1,"tenant":"acme","status":"open","note":"a note","share":100}`)
	in.wantRead(in.acme, "/1", `200 {"id":1,"status":"open"}`)

	// It also lacks the region.
	in.writeView("region:", "tenant: user.tenant, region: user.region", "id, region")
	in.want(t, 0, "", "apply", "--wait")
	in.wantRead(in.acme, "/1", `200 {"id":1,"region":"north"}`)
	in.want(t, 0, "live now", "rebuild", "--rollback", "--allow-access-change", "invoice")
	in.wantRead(in.acme, "/1", "503")
	in.writeView("", "tenant: user.tenant", "id, status")
	in.want(t, 0, "", "apply", "--wait")

	in.wantRead(in.acme, "/4", `200 {"id":4,`)
	for _, problem := range in.parkMoved() {
		t.Error(problem)
	}
	in.wantRead(in.zenith, "/4"+in.after(`UPDATE invoices SET parts = 2 WHERE id = 4`), `200 {"id":4,`)
	in.daemon.stop()
}
