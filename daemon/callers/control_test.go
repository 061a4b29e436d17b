package callers

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

const (
	viewWithoutRules = "view: orders\nfrom: public.orders\nfields: {id: , note: }\ncache: {}\n"
	viewWithRules    = viewWithoutRules + "access: [{rule: owner, rows: {id: user.id}, fields: all}]\n"
	accessSettings   = `source: {url: "postgres://127.0.0.1/shop", tables: [public.orders]}
views: [views/*.yaml]
events: {consumers: {mail: {queue: {}}, feed: {}}}
access:
  keys:
    mailer: {sha256: [HASH], scopes: ["queue:mail", admin]}
  issuers:
    shop: {issuer: shop, audience: api, secret: "${FIRST}", claims: {id: jwt.oid}}
`
)

// accessConfig returns accessSettings with pairs of texts replaced. The key mailer has the text "one".
func accessConfig(t *testing.T, pairs ...string) *config.Config {
	t.Helper()
	text := strings.ReplaceAll(strings.NewReplacer(pairs...).Replace(accessSettings), "HASH", access.HashOf("one").String())
	cfg, err := config.Parse("l.yaml", []byte(text), func(name string) (string, bool) { return strings.Repeat(name, 8), true })
	if err != nil {
		t.Fatal(err)
	}
	return cfg
}

func parseView(t *testing.T, text string) []*views.Definition {
	t.Helper()
	defs, err := views.Parse("orders.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return defs
}

func TestPlanOfAccess(t *testing.T) {
	running := []plan.Setting{{Name: "access", Value: "set"}}
	deployed := &plan.Deployment{Settings: running, Access: Describe(accessConfig(t), parseView(t, viewWithRules))}
	if p := plan.New(deployed, deployed, plan.Options{}); !p.Empty() {
		t.Errorf("without a change:\n%s", p.Text())
	}
	next := accessConfig(t, "FIRST", "SECOND", "mailer:", "sender:", `"queue:mail", admin]`, "read], expires: 2030-06-30")
	wanted := &plan.Deployment{Settings: running, Access: Describe(next, parseView(t, strings.Replace(viewWithRules, "all", "[id]", 1)))}
	const want = `Access
  ~ issuer.shop   changed
      ~ secret: a hidden part has changed
  - key.mailer    removed
  + key.sender    added
      + expires: 2030-06-30T00:00:00Z
      + scopes: read
      + sha256: 7692c3ad…
  ~ rules.orders  changed
      ~ access.owner.fields: [id] (was: all)
`
	if got := plan.New(deployed, wanted, plan.Options{}).Text(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestAccessWarnings(t *testing.T) {
	defs, now := parseView(t, viewWithRules), time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range [][3]string{
		{`"queue:mail"`, `"queue:mail", "events:feed", "read:orders", read, "append:any"`, ""},
		{"queue:mail", "queue:mails", `l.yaml:6: access.keys.mailer.scopes: "queue:mails" names no configured queue; did you mean "queue:mail"?`},
		{"queue:mail", "queue:feed", `"queue:feed" names no configured queue`},
		{"queue:mail", "events:other", `"events:other" names no configured consumer`},
		{"queue:mail", "read:order", `names no configured view; did you mean "read:orders"?`},
		{"{id: jwt.oid}", "{uid: jwt.oid}", `rule owner of view orders uses user.id, which is in the claims of no key and no issuer`},
		{", admin", "", "no caller has the scope admin"},
		{"admin]", "admin], expires: 2030-01-01", "has expired; remove it, or set a later time\nl.yaml:4: access: no caller has the scope admin"},
		{accessSettings[strings.Index(accessSettings, "access:"):], "", ""},
	} {
		got := strings.Join(Warnings(accessConfig(t, c[0], c[1]), defs, now), "\n")
		if !strings.Contains(got, c[2]) || strings.Count(got, "\n") != strings.Count(c[2], "\n") || c[2] == "" && got != "" {
			t.Errorf("with %s: got %q, want %q", c[1], got, c[2])
		}
	}
}

// TestAccessDigest checks that each setting of the section is a part of what nodes compare.
func TestAccessDigest(t *testing.T) {
	seen := map[string]string{shared.AccessDigest(accessConfig(t).Access): "no change", "": "no section"}
	if len(seen) != 2 || seen[shared.AccessDigest(accessConfig(t).Access)] != "no change" {
		t.Fatalf("the digest is not stable: %v", seen)
	}
	for _, pair := range [][2]string{
		{"HASH", access.HashOf("two").String()}, {"mailer", "sender"}, {", admin", ""}, {"admin]", "admin], expires: 2030-01-01"},
		{"admin]", "admin], limits: {rate: 1}"}, {`scopes: ["queue:mail", admin]`, "claims: {}"}, {`scopes: ["queue:mail", admin]`, "claims: {a: 1}"},
		{"FIRST", "SECOND"}, {"issuer: shop", "issuer: other"}, {"audience: api", "audience: other"}, {"api,", "api, require: 'jwt.a == 1',"},
		{"jwt.oid", "jwt.sub"}, {"  issuers:", "  limits: {rate: 1}\n  issuers:"},
		{"  issuers:", "  max_staleness: 0s\n  issuers:"},
		{"admin]", "admin], limits: {live: 20}"}, {"  issuers:", "  limits: {live: 0}\n  issuers:"},
		{`scopes: ["queue:mail", admin]`, "claims: {}, limits: {live: 0}"},
	} {
		digest := shared.AccessDigest(accessConfig(t, pair[:]...).Access)
		if other, same := seen[digest]; same {
			t.Errorf("%s has the same digest as %s", pair[1], other)
		}
		seen[digest] = fmt.Sprint(pair)
	}
}

func TestExposures(t *testing.T) {
	ruled := func(fields string) []*views.Definition {
		if fields == "" {
			return parseView(t, viewWithoutRules)
		}
		return parseView(t, strings.Replace(viewWithRules, "all", fields, 1))
	}
	for _, c := range []struct {
		before, after string // the fields of the rule
		edit          plan.Edit
		refused       bool
	}{
		{"[id]", "[id, note]", plan.Edit{Path: "fields.note", Was: "column", Now: "cel"}, true},
		{"", "[note]", plan.Edit{Path: "union.a.fields.note", Was: "column", Now: "cel"}, true},
		{"[id]", "all", plan.Edit{Path: "fields.secret", Was: "column"}, true},
		{"[id]", "[buyer]", plan.Edit{Path: "fields.buyer.mail", Was: "column"}, true},
		{"[id]", "[buyer.name]", plan.Edit{Path: "fields.buyer", Was: "one", Now: "other"}, true},
		{"[id]", "[id, note]", plan.Edit{Path: "fields.note", Now: "column"}, false},
		{"[id, note]", "[note]", plan.Edit{Path: "fields.note", Was: "column", Now: "cel"}, false},
		{"[id]", "[note]", plan.Edit{Path: "fields.notes", Was: "column"}, false},
		{"[id]", "all", plan.Edit{Path: "version", Was: "id"}, false},
		{"all", "", plan.Edit{Path: "fields.note", Was: "column"}, false},
	} {
		a := &Control{}
		a.rules.Store(new(ruleSetsOf(ruled(c.before))))
		problems := a.Exposures([]plan.ViewChange{{View: "orders", Changes: []plan.Edit{c.edit}}}, ruled(c.after))
		if (len(problems) > 0) != c.refused {
			t.Errorf("%+v: %q", c, problems)
		}
	}
}

// Earlier releases had the default 20. A node with another digest would refuse its callers during an upgrade.
func TestAccessDigestIgnoresTheHigherDefaultOfPlaces(t *testing.T) {
	with := func(limits string) string {
		return shared.AccessDigest(accessConfig(t, "  issuers:", "    page: {sha256: ["+access.HashOf("two").String()+"], claims: {}, limits: {live: 20}}\n  limits: "+limits+"\n  issuers:").Access)
	}
	if absent := with("{}"); absent != with("{live: 20}") || absent == with("{live: 100}") {
		t.Error("an absent limit does not count as 20")
	}
}
