package valuetest_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/internal/keyform"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/views"
)

// casedNames are equal in some locales and not in others.
var casedNames = strings.Fields("kim KIM kım KİM ki\u0307m KI\u0307M \u212Aim Émile émile ΟΔΟΣ οδος οδοσ ΟΔΟΣ@Α.ΒΣ Σ Ìa ìa")

// createUsers creates the table users with further columns, and returns a connection and the table's definition.
func createUsers(t *testing.T, locale devstack.Locale, columns string) (*pgx.Conn, []*row.Schema) {
	db := devstack.Postgres(t, devstack.WithLocale(locale))
	db.Exec("CREATE EXTENSION citext; CREATE DOMAIN login AS citext; CREATE TABLE users (id int PRIMARY KEY, " + columns + ")")
	conn, err := cdc.Connect(t.Context(), cdc.Config{URL: db.URL()})
	must(t, err)
	defer conn.Close(t.Context())
	catalog, err := cdc.LoadCatalog(t.Context(), conn, []string{"users"})
	must(t, err)
	return db.Conn(t.Context()), catalog
}

func TestRuleOnCitextGrantsWhatSQLFinds(t *testing.T) {
	defs, err := views.Parse("users.yaml", []byte(`{view: users, from: users, fields: [name], cache: {},
  access: [{rule: own, rows: {name: user.name}, fields: all}]}`))
	must(t, err)
	for _, locale := range append([]devstack.Locale{"C.UTF-8"}, locales...) {
		t.Run(string(locale), func(t *testing.T) {
			conn, catalog := createUsers(t, locale, `name login COLLATE "tr-x-icu"`) // citext ignores its collation
			compiled, err := views.Compile(defs, catalog)
			must(t, err)
			set := rules.New(defs[0].Rules())
			for _, caller := range casedNames {
				grant, _ := set.Grant(compiled[0], map[string]any{"name": caller})
				for _, owner := range casedNames {
					var want bool
					must(t, conn.QueryRow(t.Context(), `SELECT $1::citext COLLATE "tr-x-icu" = $2::citext`, owner, caller).Scan(&want))
					document, err := json.Marshal(map[string]string{"name": owner})
					must(t, err)
					if got := grant.Matches(document); got != want {
						t.Errorf("%+q reads the document of %+q: %t, in SQL %t", caller, owner, got, want)
					}
				}
			}
		})
	}
}

func TestKeyFormLowerFollowsICU(t *testing.T) {
	conn, catalog := createUsers(t, devstack.LocaleICU, `own text, tr text COLLATE "tr-x-icu", lt text COLLATE "lt-x-icu", meta jsonb`)
	for written, collation := range map[string]string{
		"lower(own)": "default", "lower(tr)": "tr-x-icu", "lower(lt)": "lt-x-icu", "lower(json(meta, name))": "default",
	} {
		column, form, err := keyform.Parse(written)
		must(t, err)
		form = form.For(&catalog[0].Columns[catalog[0].Column(column)].Type)
		for _, value := range casedNames {
			var want string
			must(t, conn.QueryRow(t.Context(), fmt.Sprintf("SELECT lower($1::text COLLATE %q)", collation), value).Scan(&want))
			if form.JSON {
				value = `{"name": "` + value + `"}`
			}
			if got, _ := form.Append(nil, []byte(value)); string(got) != want {
				t.Errorf("%s of %+q is %+q, in SQL %+q", written, value, got, want)
			}
		}
	}
}
