package config

import (
	"strings"
	"testing"
)

func TestEmbedders(t *testing.T) {
	const valid = `source: {url: "postgres://db/shop", tables: [public.*]}
views: [views/*.yaml]
embedders:
  small: {url: "http://localhost:11434/hidden/v1", model: all-minilm, dimensions: 384, key: "${KEY}"}
`
	parse := func(text string) (*Config, error) {
		return Parse("l.yaml", []byte(text), func(string) (string, bool) { return "https://secret.example", true })
	}
	c, err := parse(valid)
	if err != nil {
		t.Fatal(err)
	}
	if e := c.Embedders["small"]; e.Batch != 32 || e.Concurrency != 2 {
		t.Errorf("the defaults are %+v", e)
	}
	if shown, err := c.Masked(); err != nil || strings.Contains(string(shown), "secret.example") || strings.Contains(string(shown), "hidden/v1") {
		t.Errorf("got %v:\n%s", err, shown)
	}
	for _, test := range [][3]string{
		{"small", "Small", "embedders.Small: a name has"},
		{"http://", "ftp://", "url must be http:// or https://"},
		{"/v1", "/v1/embeddings", "url ends in /embeddings"},
		{"model: all-minilm, ", "", "embedders.small.model is missing"},
		{"dimensions: 384, ", "", "embedders.small.dimensions is missing"},
		{"384", "3072", "dimensions is 3072; it must be between 1 and 2000"},
		{"384", "384, batch: 257", "batch is 257"},
		{"384", "384, concurrency: -1", "concurrency is -1"},
		{"384", "384, requests_per_minute: -1", "requests_per_minute is -1"},
		{"384", "384, query_timeout: 1m", "query_timeout is 1m0s; it must be above 0 and at most 10s"},
		{"${KEY}", "sk-1", "key holds a secret in clear text"},
	} {
		_, err := parse(strings.Replace(valid, test[0], test[1], 1))
		if err == nil || !strings.Contains(err.Error(), test[2]) || !strings.HasPrefix(err.Error(), "l.yaml:4: ") || strings.Contains(err.Error(), "\n") {
			t.Errorf("with %q: got %v, want only %q", test[1], err, test[2])
		}
	}
}
