package daemon_test

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/sensitive"
	"github.com/lanternist/lanternist/internal/row"
)

// tablesOf parses tables such as "public.users:id,name". The first column is the key.
func tablesOf(text string) (tables []*row.Schema) {
	for table := range strings.FieldsSeq(text) {
		parts := strings.FieldsFunc(table, func(r rune) bool { return strings.ContainsRune(".:,", r) })
		s := &row.Schema{Namespace: parts[0], Name: parts[1], Key: []int{0}}
		for _, name := range parts[2:] {
			s.Columns = append(s.Columns, row.Column{Name: name, Type: row.Type{Class: row.String}})
		}
		tables = append(tables, s)
	}
	return tables
}

func TestSensitiveWarnings(t *testing.T) {
	const two = "t_a.u:id,email t_b.u:id,email"
	for name, c := range map[string]struct {
		tables, excluded, reviewed, personal, want string
	}{
		"secret":           {tables: "public.u:id,totp_secret"},
		"key":              {tables: "public.login_token:token", want: "source.tables without public.login_token"},
		"reviewed":         {tables: "t_a.u:token,password", reviewed: "t_*.u.token t_a.u.password"},
		"tenants":          {tables: "org1.u:token org2.u:token", want: "add org*.u.token to"},
		"sibling excludes": {tables: "t_a.u:id t_b.u:id,notes", excluded: "t_a.u.notes", want: "add t_*.u.notes to source.exclude_columns"},
		"no siblings":      {tables: "auth.u:id,x public.u:id,notes", excluded: "auth.u.notes"},
		"sibling encrypts": {tables: two, personal: "t_a.u", want: "t_*.u: {id: id, columns: [email]}"},
		"same columns":     {tables: "acme.u:id,email globex.u:id,email", personal: "acme.u", want: `"*.u": {`},
		"all encrypt":      {tables: two, personal: "t_a.u t_b.u"},
		"pattern":          {tables: two, personal: "t_*.u"},
		"other name":       {tables: two + " t_c.u:id,mail", personal: "t_*.u", want: "t_c.u.email does not exist"},
	} {
		cfg := &config.Config{Privacy: &config.Privacy{Subjects: map[string]map[string]config.Personal{"user": {}}}}
		cfg.Source.ExcludeColumns, cfg.Source.ReviewedColumns = strings.Fields(c.excluded), strings.Fields(c.reviewed)
		for table := range strings.FieldsSeq(c.personal) {
			cfg.Privacy.Subjects["user"][table] = config.Personal{ID: "id", Columns: []string{"email"}}
		}
		got := sensitive.Warnings(cfg, tablesOf(c.tables), nil)
		if len(got) != min(1, len(c.want)) || len(got) == 1 && !strings.Contains(got[0].What+got[0].Fix, c.want) {
			t.Errorf("%s: %v, want %q", name, got, c.want)
		}
	}
}
