package tablename

import (
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]Column{
		"public.users.password":          {"public", "users", "password", false},
		"*.users.password":               {"*", "users", "password", false},
		"public.Users.api key":           {"public", "Users", "api key", false},
		`public."weird.name"."a""b"`:     {"public", "weird.name", `a"b`, false},
		"public.users.token if exists":   {"public", "users", "token", true},
		`public.users."token if exists"`: {"public", "users", "token if exists", false},
		`public.users."*" IF EXISTS`:     {"public", "users", "*", true},
	} {
		got, err := ParseColumn(text)
		if err != nil || got != want {
			t.Errorf("Parse(%s) = %+v, %v, want %+v", text, got, err, want)
		}
		want.Optional = false
		if again, err := ParseColumn(got.String()); err != nil || again != want {
			t.Errorf("Parse(%s) = %+v, %v, want %+v", got, again, err, want)
		}
	}
	for text, want := range map[string]string{
		"users.password":    `did you mean "public.users.password"?`,
		"password":          "must be schema.table.column",
		"a.b.c.d":           "must be schema.table.column",
		"public..password":  "must be schema.table.column",
		`public."users.pw`:  "must be schema.table.column",
		"public.*.password": "is a pattern",
		"":                  "must be schema.table.column",
	} {
		if _, err := ParseColumn(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Parse(%s): %v, want %s", text, err, want)
		}
	}
}
