package config

import (
	"strings"
	"testing"
)

// TestClientNeedsOnlyHTTP reads configurations as commands do that only use the API.
func TestClientNeedsOnlyHTTP(t *testing.T) {
	const rest = "source: {url: '${DATABASE_URL}', slot: mine, tables: [public.*]}\nredis: {url: '${REDIS_URL}'}\nviews: [views/*.yaml]\nsnapshot: {workers: 0.5}\nspace: 1\n"
	env := lookup(map[string]string{"TOKEN": "t0ken"})
	c, err := parseClient("l.yaml", []byte(rest+"http: {listen: \"127.0.0.1:9\", token: '${TOKEN}'}\n"), env, false)
	if err != nil {
		t.Fatal(err)
	}
	if c.HTTP.Listen != "127.0.0.1:9" || c.HTTP.Token.Reveal() != "t0ken" || c.Source.Slot != "mine" || !c.Source.URL.IsZero() || c.HTTP.MaxWaiters == 0 {
		t.Errorf("read as %+v, slot %q, url %v", c.HTTP, c.Source.Slot, c.Source.URL)
	}
	if c, err := parseClient("l.yaml", []byte(rest), env, false); err != nil || c.HTTP.Listen != "127.0.0.1:8080" {
		t.Errorf("without http: %v", err)
	}
	for text, want := range map[string]string{
		"http: {token: '${NOWHERE}'}":   "l.yaml:6: http.token: the environment has no NOWHERE",
		"http: {lisen: '127.0.0.1:80'}": `l.yaml:6: unknown setting "http.lisen"; did you mean "listen"?`,
		"http: {listen: '0.0.0.0:80'}":  "l.yaml:6: http.listen: \"0.0.0.0:80\" is not loopback",
		"http: 7":                       "l.yaml:6: http is a single value",
		"http: {":                       "l.yaml:",
	} {
		if _, err := parseClient("l.yaml", []byte(rest+text+"\n"), env, false); err == nil || !strings.Contains(err.Error(), want) || strings.Count(err.Error(), "\n") > 0 {
			t.Errorf("%s: no problem, or not only one, says %q in:\n%v", text, want, err)
		}
	}
}
