package config

import (
	"fmt"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"
)

// tableRow is a row of a table of docs/reference/configuration.md: a setting in code, then its default.
var tableRow = regexp.MustCompile("(?m)^\\| `([a-z_.]+)` \\| ([^|]*) \\|")

// TestReference compares docs/reference/configuration.md with the Config struct. Each setting has a row in a table there, with
// its default, and every row has a setting that exists.
func TestReference(t *testing.T) {
	text, err := os.ReadFile("../../docs/reference/configuration.md")
	if err != nil {
		t.Fatal(err)
	}
	documented := map[string]string{}
	for _, m := range tableRow.FindAllStringSubmatch(string(text), -1) {
		if _, twice := documented[m[1]]; twice {
			t.Errorf("docs/reference/configuration.md: %s has two rows", m[1])
		}
		documented[m[1]] = m[2]
	}
	c := &Config{Archive: &Archive{}, Elasticsearch: &Elasticsearch{}, Redis: &Redis{}, Postgres: &Postgres{}, Privacy: &Privacy{}, DeadLetters: DeadLetters{Alert: &Alert{}}, Events: Events{Audit: &Audit{}}}
	c.Cluster, c.Access = &Cluster{}, &Access{}
	c.SetDefaults()
	c.Cluster.Node, c.Cluster.Address = "", "" // they depend on the machine
	inPostgres := Journal{URL: NewSecret("postgres://db/state")}
	inPostgres.setDefaults()
	c.Journal.Schema = inPostgres.Schema
	settings := map[string]string{}
	defaultsOf(reflect.ValueOf(c), "", settings)
	if len(settings) < 30 {
		t.Fatalf("only %d settings found: %v", len(settings), settings)
	}
	for key, value := range settings {
		shown, ok := documented[key]
		switch {
		case !ok:
			t.Errorf("docs/reference/configuration.md has no row for %s", key)
		case value != "" && !strings.Contains(shown, "`"+value+"`"):
			t.Errorf("docs/reference/configuration.md: default of %s is %q there, `%s` in force", key, shown, value)
		case value == "" && strings.Contains(shown, "`"):
			t.Errorf("docs/reference/configuration.md: %s has default %q there, none in force", key, shown)
		}
	}
	for key := range documented {
		if _, ok := settings[key]; !ok {
			t.Errorf("docs/reference/configuration.md has a row for %s, which does not exist", key)
		}
	}
}

// defaultsOf collects the settings below v by dotted path, each with its value as text; "" when it has none.
func defaultsOf(v reflect.Value, path string, settings map[string]string) {
	for v.Kind() == reflect.Pointer {
		v = v.Elem()
	}
	if _, isSecret := reflect.TypeAssert[Secret](v); v.Kind() != reflect.Struct || isSecret {
		settings[path] = ""
		if !v.IsZero() {
			settings[path] = strings.ReplaceAll(fmt.Sprint(v.Interface()), "m0s", "m") // 5m, as a person writes it
		}
		return
	}
	for f, value := range v.Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		if name == "" || name == "-" {
			continue
		}
		defaultsOf(value, strings.TrimPrefix(path+"."+name, "."), settings)
	}
}
