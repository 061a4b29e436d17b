package check

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
)

func TestViewWithoutARootTableIsReported(t *testing.T) {
	db := devstack.Postgres(t)
	db.Exec(`CREATE TABLE n (id int PRIMARY KEY)`)
	t.Setenv("URL", db.URL())
	settings := "source: {url: '${URL}', slot: " + db.Name() + ", tables: [public.n]}\npostgres: {url: '${URL}'}\nviews: [n.yaml]"
	var branches []byte
	for i := range 1001 {
		branches = fmt.Appendf(branches, "b%d: {from: n, fields: [id]}, ", i)
	}
	for want, keys := range map[string]string{
		`"form"`:              "form: n, fields: [id]",
		"union":               "union: [{from: n, fields: [id]}]",
		"up to 1000 branches": "union: {" + string(branches) + "}",
	} {
		r := runWith(t, settings, map[string]string{"n.yaml": "{view: n, search: {}, " + keys + "}"})
		if len(r.Problems) != 1 || !strings.Contains(r.Problems[0].What, want) {
			t.Errorf("got %+v, want one problem with %s", r.Problems, want)
		}
	}
}
