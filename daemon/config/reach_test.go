package config

import (
	"strings"
	"testing"
)

func TestHTTPReach(t *testing.T) {
	const base = "source: {url: postgres://localhost/shop, tables: [public.*]}\nviews: [v.yaml]\n"
	env := func(string) (string, bool) { return "s3cret", true }
	for _, text := range []string{
		"http: {cors: [https://app.example.com, \"http://localhost:5173\", \"http://[::1]:3000\", capacitor://localhost], token: \"${TOKEN}\", prefix: /lanternist}",
		"http: {cors: [\"*\"]}", "http: {prefix: /data/lanternist-1.0}",
	} {
		if _, err := Parse("lanternist.yaml", []byte(base+text), env); err != nil {
			t.Errorf("%s: %v", text, err)
		}
	}
	for text, want := range map[string]string{
		`{cors: ["*"], token: "${TOKEN}"}`:                `lanternist.yaml:3: http.cors[0]: "*" and http.token exclude each other`,
		`{cors: [https://a.example, https://B.example/]}`: "http.cors[1]: browsers do not send \"https://B.example/\" as an origin; write https://b.example",
		`{cors: ["https://a.example:443"]}`:               "write https://a.example",
		`{cors: [a.example]}`:                             "as in https://app.example.com",
		`{cors: ["localhost:5173"]}`:                      "http://localhost:5173",
		`{cors: ["https://café.example"]}`:                "is not an origin",
		`{cors: ["https://pr-*.app.example"]}`:            "matches no origin",
		`{cors: ["null"]}`:                                "is not an origin",
		`{prefix: /v1}`:                                   "choose another prefix",
		`{prefix: lanternist}`:                            "http.prefix",
		`{prefix: /lanternist/}`:                          "http.prefix",
		`{prefix: /../admin}`:                             "http.prefix",
		`{prefix: "//elsewhere.example"}`:                 "http.prefix",
		`{prefix: "https://a.example/lanternist"}`:        "http.prefix",
	} {
		_, err := Parse("lanternist.yaml", []byte(base+"http: "+text), env)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestOriginWithAWildcardIsAccepted(t *testing.T) {
	const text = "source: {url: postgres://localhost/shop, tables: [public.*]}\nviews: [v.yaml]\nhttp: {cors: ['https://*.app.example']}"
	cfg, err := Parse("lanternist.yaml", []byte(text), func(string) (string, bool) { return "", false })
	if err != nil {
		t.Fatal(err)
	}
	if got := cfg.Warnings(); len(got) > 0 {
		t.Errorf("warnings: %v", got)
	}
}
