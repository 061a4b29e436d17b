package daemon_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/sensitive"
	"github.com/lanternist/lanternist/internal/row"
)

func TestCopiesOfPersonalColumns(t *testing.T) {
	cfg := &config.Config{Privacy: &config.Privacy{Subjects: map[string]map[string]config.Personal{
		"user": {"public.users": {ID: "id", Columns: []string{"email"}}},
	}}}
	cfg.Source.ReviewedColumns = []string{"public.users_backup.email_new"}
	var tables []*row.Schema
	for _, name := range []string{"users", "users_backup", "shops"} {
		tables = append(tables, &row.Schema{Namespace: "public", Name: name, Key: []int{0},
			Columns: []row.Column{{Name: "id"}, {Name: "email"}, {Name: "email_new"}, {Name: "email_verified"}}})
	}
	var got []string
	for _, w := range sensitive.Warnings(cfg, tables, nil) {
		got = append(got, strings.Fields(w.What)[0])
	}
	if want := []string{"public.users.email_new", "public.users_backup.email"}; !slices.Equal(got, want) {
		t.Errorf("warnings about %v, want %v", got, want)
	}
}
