package events

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

func TestConsumerOfAViewThatShowsASecret(t *testing.T) {
	text := row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}
	users := &row.Schema{OID: 1, Namespace: "public", Name: "users", Key: []int{0}, Width: 2, Columns: []row.Column{
		{Name: "id", Number: 1, Type: text}, {Name: "totp_secret", Number: 2, Type: text},
	}}
	for _, c := range []struct {
		field    string
		reviewed []string
		refused  bool
	}{
		{"code: {column: totp_secret}", nil, true},
		{"self: {one: users, on: {id: id}, fields: [totp_secret]}", nil, true},
		{"totp_secret: ", []string{"public.users.totp_secret"}, false},
		{"secured: {cel: row.totp_secret != null}", nil, false},
	} {
		defs, err := views.Parse("v.yaml", []byte("{view: v, from: users, fields: {id: , "+c.field+"}, postgres: {}}"))
		if err != nil {
			t.Fatal(err)
		}
		compiled, err := views.Compile(defs, []*row.Schema{users})
		if err != nil {
			t.Fatal(err)
		}
		cfg := &config.Config{Postgres: &config.Postgres{}}
		cfg.Source.ReviewedColumns, cfg.Events.Consumers = c.reviewed, map[string]config.Consumer{"copy": {View: "v"}}
		lacking, problems := CheckConsumedViews(cfg, compiled)
		if len(lacking) > 0 || len(problems) > 0 != c.refused || c.refused && !strings.Contains(problems[0].Text, "public.users.totp_secret") {
			t.Errorf("%s: %v %v, want a refusal: %t", c.field, lacking, problems, c.refused)
		}
	}
}
