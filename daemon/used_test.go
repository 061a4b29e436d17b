package daemon_test

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/used"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

func TestUnusedColumnsOfANewTenant(t *testing.T) {
	table := func(oid uint32, schema string) []*row.Schema {
		s := &row.Schema{OID: oid, Namespace: schema, Name: "users", Key: []int{0}, Width: 5}
		for i, name := range []string{"id", "name", "state", "person", "email"} {
			s.Columns = append(s.Columns, row.Column{Name: name, Number: int16(i + 1), Type: row.Type{OID: 25, Name: "text", Class: row.String}})
		}
		return []*row.Schema{s}
	}
	defs, err := views.Parse("v.yaml", []byte("view: v\nschemas: {like: 't*'}\nfrom: users\nwhere: row.state == 'on'\nfields: {name: }\ncache: {}\n"))
	if err != nil {
		t.Fatal(err)
	}
	compiled, err := views.Compile(defs, table(1, "ta"))
	if err != nil {
		t.Fatal(err)
	}
	consumer := func(c config.Consumer) config.Config {
		return config.Config{Events: config.Events{Consumers: map[string]config.Consumer{"c": c}}}
	}
	personal := map[string]map[string]config.Personal{"user": {"t*.users": {ID: "person", Columns: []string{"email"}}}}
	for name, c := range map[string]struct {
		cfg  config.Config
		want string
	}{
		"views":       {config.Config{}, "person email"},
		"documents":   {consumer(config.Consumer{View: "v"}), "person email"},
		"other types": {consumer(config.Consumer{Types: map[string]int{"ta.users.*": 0}}), "person email"},
		"all types":   {consumer(config.Consumer{}), ""},
		"one type":    {consumer(config.Consumer{Types: map[string]int{"tb.users.deleted": 0}}), ""},
		"pattern":     {consumer(config.Consumer{Types: map[string]int{"tb.*": 0}}), ""},
		"audit":       {config.Config{Events: config.Events{Audit: &config.Audit{}}}, ""},
		"outbox":      {config.Config{Events: config.Events{Outbox: config.Outboxes{{Table: "tb.users"}}}}, ""},
		"privacy":     {config.Config{Privacy: &config.Privacy{Subjects: personal}}, "email"},
	} {
		c.cfg.Source.Columns = config.ColumnsUsed
		omitted := used.Omitted(used.Mark(&c.cfg, nil, table(2, "tb"), compiled)[0])
		if got := strings.ReplaceAll(strings.Join(omitted, " "), "tb.users.", ""); got != c.want {
			t.Errorf("%s: %q are unused, want %q", name, got, c.want)
		}
	}
}

func TestSecretsAreStoredOnlyForTheirReaders(t *testing.T) {
	consumer := func(types, when string) config.Config {
		return config.Config{Events: config.Events{Consumers: map[string]config.Consumer{"c": {Types: map[string]int{types: 0}, When: when}}}}
	}
	personal := map[string]map[string]config.Personal{"user": {"public.users": {ID: "id", Columns: []string{"ssn"}}}}
	for name, c := range map[string]struct {
		cfg  config.Config
		want string
	}{
		"no file":        {config.Config{}, "password ssn"},
		"reviewed":       {config.Config{Source: config.Source{ReviewedColumns: []string{"public.users.ssn"}}}, "password"},
		"whole rows":     {consumer("users.*", ""), "password ssn"},
		"filter":         {consumer("users.*", "data.after.password != null"), "ssn"},
		"another filter": {consumer("posts.*", "data.after.password != null"), "password ssn"},
		"privacy":        {config.Config{Privacy: &config.Privacy{Subjects: personal}}, "password"},
		"outbox":         {config.Config{Events: config.Events{Outbox: config.Outboxes{{Table: "public.users"}}}}, ""},
	} {
		omitted := used.Omitted(used.Mark(&c.cfg, nil, tablesOf("public.users:id,name,password,ssn"), nil)[0])
		if got := strings.ReplaceAll(strings.Join(omitted, " "), "public.users.", ""); got != c.want {
			t.Errorf("%s: %q are omitted, want %q", name, got, c.want)
		}
	}
}
