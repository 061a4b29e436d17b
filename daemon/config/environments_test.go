package config

import (
	"strings"
	"testing"
)

func inEnvironment(name string) func(string) (string, bool) {
	env := map[string]string{"DATABASE_URL": "postgres://h/db", environmentVariable: name}
	if name == "production" {
		env["REDIS_URL"] = "redis://cache"
	}
	return lookup(env)
}

func TestEnvironmentEqualsItsOwnFile(t *testing.T) {
	const file = minimal + `http: {listen: "localhost:1", max_wait: 3s}
environments:
  test:
  development: {views: {editable: true}}
  staging:
    redis: &redis {url: "${REDIS_URL}"}
    http: {token: "${file:absent}", max_live: "${LIVE}"}
  production:
    source: {tables: [public.a]}
    http: {listen: "localhost:2"}
    redis: *redis
`
	const http = "http: {listen: 'localhost:1', max_wait: 3s}\n"
	for name, own := range map[string]string{
		"test":        minimal + http,
		"development": strings.Replace(minimal, "[views/*.yaml]", "{files: [views/*.yaml], editable: true}", 1) + http,
		"production":  strings.NewReplacer("orders", "a", ":1", ":2").Replace(minimal+http) + "redis: {url: 'redis://cache'}",
	} {
		want, err := Parse("l.yaml", []byte(own), inEnvironment(name))
		if err != nil {
			t.Fatal(err)
		}
		for _, got := range []string{
			shown(Parse("l.yaml", []byte(file), inEnvironment(name))), shown(parseClient("l.yaml", []byte(file), inEnvironment(name), false)),
		} {
			if got != shown(want, nil) {
				t.Errorf("%s:\n%s\nwant:\n%s", name, got, shown(want, nil))
			}
		}
	}
}

func TestMistakesInEnvironments(t *testing.T) {
	for _, c := range []struct{ selected, section, want string }{
		{"", "{a: {}, b: {}}", ":5: environments: LANTERNIST_ENV is not set; set it to one of: a, b"},
		{"c", "{a: {}, b: {}}", `LANTERNIST_ENV is "c"`},
		{"a", "{a: {redis: {url: '${REDIS_URL}'}}}", "the environment has no REDIS_URL"},
		{"a", "\n  a: {}\n  b: {redis: {ulr: x}}", `:7: unknown setting "redis.ulr"`},
		{"a", "{a: &a {lgo: {}}, b: *a}", `unknown setting "lgo"`},
		{"a", "{a: {}, b: {http: {token: plain}}}", "clear text"},
		{"a", "{a: {}, b: {http: {max_wait: soon}}}", "soon"},
		{"a", "\n  a:\n    source: {tables: [orders]}", ":7: source.tables[0]"},
		{"a", "{a: {source: }}", "cannot remove a setting; move it from line 1"},
		{"a", "{a: {views: [a], views: [b]}}", "set twice"},
		{"a", "{a: {}, a: {}}", "set twice"},
		{"a", "{a: {}}\nenvironments: {b: {}}", "set twice"},
		{"a", "{a: {environments: {}}}", `unknown setting "environments"`},
		{"a", "{a: [redis]}", "environments.a is a list"},
		{"a", "[a]", "settings by name"},
		{"a", "", "settings by name"},
		{"a", "&all {a: *all}", "contains itself"},
	} {
		_, err := Parse("l.yaml", []byte(minimal+"environments: "+c.section), inEnvironment(c.selected))
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: got %v, want only %q", c.section, err, c.want)
		}
	}
}
