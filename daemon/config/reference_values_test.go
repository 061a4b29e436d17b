package config

import (
	"strings"
	"testing"
	"time"
)

// TestReferencesInEveryValue checks references in values that are no text, and the line break that `$(command)` or a
// file leaves.
func TestReferencesInEveryValue(t *testing.T) {
	env := lookup(map[string]string{
		"DATABASE_URL": "postgres://h/db\n", "TOKEN": "t0ken\r\n", "N": "7\n", "SIZE": "2GiB\n", "AGE": "3d\n", "NO": "false\n", "LISTEN": "127.0.0.1:9\n",
	})
	for _, quote := range []string{`"`, `'`, ""} {
		text := strings.ReplaceAll(withReferences, `"`, quote)
		c, err := Parse("l.yaml", []byte(text), env)
		if err != nil {
			t.Errorf("quoted with %q: %v", quote, err)
			continue
		}
		if c.Source.URL.Reveal() != "postgres://h/db" || *c.Source.Create || c.Projectors.MaxAttempts != 7 || *c.Projectors.KeepGenerations != 7 ||
			c.Journal.Retention.Age.D() != 72*time.Hour || c.Journal.Retention.Size != 2<<30 || c.HTTP.Listen != "127.0.0.1:9" || c.HTTP.Token.Reveal() != "t0ken" {
			t.Errorf("quoted with %q: read as %+v", quote, c)
		}
	}
	for text, want := range map[string]string{
		"projectors: {max_attempts: '${TOKEN}'}":                        "l.yaml:5: projectors.max_attempts: what ${TOKEN} stands for must be a whole number",
		"views: {files: [a], auto_rebuild: '${TOKEN}'}":                 "l.yaml:5: views.auto_rebuild: what ${TOKEN} stands for must be true or false",
		"http: {token: '${NOWHERE}', listen: '0.0.0.0:1'}":              "l.yaml:5: http.token: the environment has no NOWHERE",
		"elasticsearch: {url: '${NOWHERE}'}":                            "l.yaml:5: elasticsearch.url: the environment has no NOWHERE",
		"journal: {retention: {size: '${NOWHERE}'}, url: '${NOWHERE}'}": "l.yaml:5: journal.retention.size: the environment has no NOWHERE",
	} {
		base := minimal
		if strings.HasPrefix(text, "views") {
			base = strings.Replace(minimal, "views: [views/*.yaml]\n", "\n", 1)
		}
		_, err := Parse("l.yaml", []byte(base+text+"\n"), env)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "t0ken") || strings.Contains(err.Error(), "is missing") {
			t.Errorf("%s: want %q, got:\n%v", text, want, err)
		}
	}
}

const withReferences = `source:
  url: "${DATABASE_URL}"
  create: "${NO}"
  tables: [public.orders]
views: [views/*.yaml]
projectors:
  max_attempts: "${N}"
  keep_generations: "${N}"
journal:
  retention:
    age: "${AGE}"
    size: "${SIZE}"
http:
  listen: "${LISTEN}"
  token: "${TOKEN}"
`

// TestUnescapedPassword checks that no setting passes on, or shows, pieces of a password that is not percent-escaped.
func TestUnescapedPassword(t *testing.T) {
	for text, path := range map[string]string{
		"source: {url: '${URL}', tables: [public.*]}\nviews: [a]":                    "source.url",
		minimal + "redis: {url: '${URL}'}":                                           "redis.url",
		minimal + "elasticsearch: {url: '${URL}'}":                                   "elasticsearch.url",
		minimal + "postgres: {url: '${URL}'}":                                        "postgres.url",
		minimal + "journal: {url: '${URL}'}":                                         "journal.url",
		minimal + "archive: {url: '${URL}'}":                                         "archive.url",
		minimal + "events: {store: {url: '${URL}'}}":                                 "events.store.url",
		minimal + "deadletters: {alert: {url: '${URL}', secret: '${DATABASE_URL}'}}": "deadletters.alert.url",
	} {
		for _, url := range []string{"postgres://me:Hun/ter:2@db:5432/shop", "redis://:Hun#ter@127.0.0.1:6379", "http://es1:9200,http://me:Hun?ter@es2:9200"} {
			c, err := Parse("l.yaml", []byte(text+"\n"), lookup(map[string]string{"DATABASE_URL": "postgres://h/db", "URL": url}))
			if err == nil || !strings.Contains(err.Error(), path+": not a valid URL") || !strings.Contains(err.Error(), "percent-escaped") {
				t.Errorf("%s with %s: %v", path, url, err)
				continue
			}
			if strings.Contains(err.Error(), "\n") {
				t.Errorf("%s has more than one problem:\n%v", path, err)
			}
			masked, merr := c.Masked()
			if merr != nil {
				t.Fatal(merr)
			}
			if strings.Contains(err.Error()+string(masked), "Hun") || strings.Contains(string(masked), "ter") && strings.Contains(string(masked), "@db") {
				t.Errorf("%s shows a piece of the password: %v\n%s", path, err, masked)
			}
		}
	}
}
