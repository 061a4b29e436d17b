package views

import (
	"crypto/sha256"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

// identityTables returns the shop and two tenants with a table of the types that have rules of their own.
func identityTables() []*row.Schema {
	caseless, padded := testTypes["citext"], testTypes["char5"]
	caseless.Casing = "tr"
	tables := append([]*row.Schema{}, catalog...)
	for i, namespace := range []string{"public", "shop_a", "shop_b"} {
		s := tableWithColumn(uint32(200+i), namespace, enumType(7, "low", "high"))
		for _, c := range []row.Column{
			{Name: "name", Type: collatedText("en_US.utf8")}, {Name: "email", Type: caseless}, {Name: "code", Type: padded},
			{Name: "login", Type: row.Type{OID: 8, Mod: -1, Name: "public.login", Base: "citext", Class: row.String}},
			{Name: "weight", Type: row.Type{OID: 700, Mod: -1, Name: "real", Class: row.Float}}, {Name: "parent", Type: testTypes["int"]},
			{Name: "title", Type: row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String, Collation: english}},
		} {
			s.Width++
			c.Number = int16(len(s.Columns) + 1)
			s.Columns = append(s.Columns, c)
		}
		tables = append(tables, s)
	}
	return tables
}

// Generations, summaries and access rules are stored under these values. If one changes, an upgrade builds the view
// again. Each view of the file is followed by its hash, its binding, and digests of its stored text and its summaries.
func TestIdentitiesAreStable(t *testing.T) {
	data, err := os.ReadFile("testdata/identities.txt")
	if err != nil {
		t.Fatal(err)
	}
	for entry := range strings.SplitSeq(strings.TrimSpace(string(data)), "\n\n") {
		text, want, _ := strings.Cut(entry, "\n= ")
		for _, line := range []string{"", "\nedition: 2027", "\nvalues: sql"} {
			v := mustCompileWith(t, "view: v\n"+text+line, identityTables()...)
			var signatures []string
			for _, spec := range v.Summaries() {
				signatures = append(signatures, spec.Signature)
			}
			got := fmt.Sprintf("%s %s %.8x %.8x", v.Hash(), v.Binding(), sha256.Sum256([]byte(v.Stored())), sha256.Sum256(fmt.Append(nil, signatures)))
			if got != want {
				t.Errorf("%s%s\nhas  %s\nwant %s", text, line, got, want)
			}
		}
	}
}
