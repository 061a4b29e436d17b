package cdc_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestSchemaPatterns(t *testing.T) {
	database := devstack.Postgres(t)
	for _, schema := range []string{"tenant_a", "tenant_b", "tenants", "lanternist_views"} {
		database.Exec(fmt.Sprintf("CREATE SCHEMA %[1]s; CREATE TABLE %[1]s.orders (id int PRIMARY KEY); CREATE TABLE %[1]s.notes (id int PRIMARY KEY)", schema))
	}
	conn := database.Conn(t.Context())
	defer conn.Close(t.Context())
	for pattern, want := range map[string]string{
		"tenant_*.*":      "tenant_a.notes tenant_a.orders tenant_b.notes tenant_b.orders",
		"tenant_*.orders": "tenant_a.orders tenant_b.orders",
		"*.notes":         "tenant_a.notes tenant_b.notes tenants.notes",
		"tenant_*.order":  "no schema like tenant_* has a table order that can be captured",
	} {
		captures, err := cdc.Captures([]string{pattern})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		tables, err := cdc.LoadCatalog(t.Context(), conn, []string{pattern})
		if err != nil {
			got = append(got, err.Error())
		}
		for _, s := range tables {
			if captures(s) {
				got = append(got, s.QualifiedName())
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: %v, want %s", pattern, got, want)
		}
	}
}
