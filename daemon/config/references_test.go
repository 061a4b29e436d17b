package config

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

var someVariables = lookup(map[string]string{"DATABASE_URL": "postgres://h/db", "SET": "value", "EMPTY": "", "odd-name": "odd"})

func TestDefaultsEqualThoseOfTheShell(t *testing.T) {
	for _, text := range []string{
		"${SET:-a}", "${EMPTY:-a}", "${UNSET:-a}", "${UNSET:-}", "x${UNSET:-a b}y${SET}z", "${UNSET:-a:-b}", "${UNSET:--1}", "${UNSET:-é}}",
		"${UNSET:-${SET}}", "${SET:-${UNSET}}", "${UNSET:-a${EMPTY:-b${SET}}c}d", "${UNSET:-5$}", "{${UNSET:-http://h:1/?a=b}}",
	} {
		shell := exec.Command("sh", "-uc", `printf %s "`+text+`"`)
		shell.Env = []string{"SET=value", "EMPTY="}
		want, err := shell.Output()
		if err != nil {
			t.Fatal(text, err)
		}
		c, err := Parse("l.yaml", []byte(minimal+"elasticsearch: {url: 'http://h', prefix: '"+text+"'}"), someVariables)
		if err != nil {
			t.Errorf("%s: %v", text, err)
		} else if got := c.Elasticsearch.Prefix; got != string(want) {
			t.Errorf("%s is %q, and in the shell %q", text, got, want)
		}
	}
}

// Each case has a part of its error, or else of the printed configuration. Neither may show the secret hunter2.
func TestDefaultsInSettings(t *testing.T) {
	for section, want := range map[string]string{
		`snapshot: {workers: "${N:-7}"}`:                             "workers: 7",
		`mirror: {index_columns: "${B:-true}"}`:                      "index_columns: true",
		`mirror: {cache: "${S:-1GiB}"}`:                              "cache: 1GiB",
		`http: {max_wait: "${D:-}"}`:                                 "max_wait: 30s",
		`mirror: {dir: "${odd-name}"}`:                               "dir: odd",
		`events: {consumers: {c: {types: ["${T:-a.b}"]}}}`:           "a.b: 0",
		`redis: {url: "${R:-redis://me:hunter2@h}"}`:                 "redis://me:****@h",
		`http: {token: "${T:-${SET}}"}`:                              "token: '****'",
		`snapshot: {workers: "${N:-many}"}`:                          "must be a whole number",
		`redis: {url: "${R:-}"}`:                                     "redis.url is missing",
		`redis: {url: "${R:-${OTHER}}"}`:                             "the environment has no OTHER",
		`http: {token: "${T:-}"}`:                                    "${T} is empty",
		`http: {token: "${T:- }"}`:                                   "${T} is empty",
		`http: {token: "${T:-api-${EMPTY}}"}`:                        "no secret part",
		`postgres: {url: "${P:-postgres://h/d?sslmode=${M:-}}"}`:     "might not use TLS",
		`http: {token: "${SET:-hunter2}"}`:                           "http.token cannot have a default",
		`privacy: {keys: {key: "${K:-${L:-hunter2}}"}}`:              "privacy.keys.key cannot have a default",
		`http: {token: "${T:-hunter2"}`:                              "closing brace",
		`http: {token: "${T-hunter2}"}`:                              "${T-…} is neither",
		`http: {token: "${SET:=hunter2}"}`:                           "${SET:=…} is neither",
		`http: {token: "${T:?hunter2}"}`:                             "${T:?…} is neither",
		`http: {token: "${:-hunter2}"}`:                              "${:-…} is neither",
		`http: {token: "${file:absent:-hunter2}"}`:                   "a file cannot have a default",
		"log:\n  level: " + strings.Repeat("${L:-", 9) + "}}}}}}}}}": "more than 8 deep",
	} {
		if got := shown(Parse("l.yaml", []byte(minimal+section), someVariables)); !strings.Contains(got, want) || strings.Contains(got, "hunter2") {
			t.Errorf("%s: want %q, got:\n%s", section, want, got)
		}
	}
}

// shown returns what lanternist config would print.
func shown(c *Config, err error) string {
	var text []byte
	if err == nil {
		text, err = c.Masked()
	}
	if err != nil {
		return err.Error()
	}
	return string(text)
}

func TestFileInDefaultIsRenewable(t *testing.T) {
	file := filepath.Join(t.TempDir(), "password")
	os.WriteFile(file, []byte("old\n"), 0o600)
	c, err := Parse("l.yaml", []byte(minimal+`redis: {url: "redis://:${P:-${file:`+file+`}}@${H:-local}"}`), someVariables)
	if err != nil {
		t.Fatal(err)
	}
	os.WriteFile(file, []byte("new\n"), 0o600)
	if url := c.Redis.URL; url.Reveal() != "redis://:old@local" || !url.Renewable().IsStored("redis://:new@local") {
		t.Errorf("%s does not follow its file", url.Reveal())
	}
}
