package config

import (
	"cmp"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/views/embedding"
)

// Embedder is a service that computes the vectors of texts, in OpenAI's format.
type Embedder struct {
	// URL precedes /embeddings in every request. Required.
	URL Secret `yaml:"url"`
	// Model is the name of the model. Required.
	Model string `yaml:"model"`
	// Dimensions is the length of its vectors, at most 2000. Required.
	Dimensions int `yaml:"dimensions"`
	// Key is sent as a bearer token. Default none.
	Key Secret `yaml:"key"`
	// Batch is how many texts one request has at most. Default 32, at most 256.
	Batch int `yaml:"batch"`
	// Concurrency limits the requests for documents that are open at once. Default 2, at most 16.
	Concurrency int `yaml:"concurrency"`
	// RequestsPerMinute limits the requests of each node. Queries come before documents. Default 0: no limit.
	RequestsPerMinute int `yaml:"requests_per_minute"`
	// QueryTimeout is how long a search waits for the vector of its text. Default 1s, at most 10s.
	QueryTimeout Duration `yaml:"query_timeout"`
	// Personal allows the embedder to receive columns that Privacy names. Default false.
	Personal bool `yaml:"personal"`
	// CAFile is a PEM file with the authority that signed the service's certificate. Default the system's.
	CAFile string `yaml:"ca_file,omitempty"`
}

// Equal reports whether two embedders have the same settings. It compares secrets by the text that was loaded.
func (e Embedder) Equal(other Embedder) bool {
	for _, s := range []*Secret{&e.URL, &e.Key, &other.URL, &other.Key} {
		*s = NewSecret(s.Reveal())
	}
	return e == other
}

func (c *Config) setEmbedderDefaults() {
	for name, e := range c.Embedders {
		e.Batch, e.Concurrency = cmp.Or(e.Batch, 32), cmp.Or(e.Concurrency, 2)
		e.QueryTimeout = cmp.Or(e.QueryTimeout, Duration(time.Second))
		c.Embedders[name] = e
	}
}

var embedderName = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,62}$`)

func (p *parser) validateEmbedders(all map[string]Embedder) {
	for _, name := range slices.Sorted(maps.Keys(all)) {
		at := "embedders." + name
		if !embedderName.MatchString(name) {
			p.add(p.line(at), "%s: a name has lower-case letters, digits, _ and -, and begins with a letter", at)
		}
		p.validateEmbedder(at, all[name])
	}
}

func (p *parser) validateEmbedder(at string, e Embedder) {
	switch u, err := url.Parse(e.URL.Reveal()); {
	case e.URL.IsZero():
		p.missing(at+".url", "for example http://localhost:11434/v1")
	case err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https":
		p.add(p.line(at+".url"), "%s.url must be http:// or https://, a host and a path, such as http://localhost:11434/v1", at)
	case strings.HasSuffix(strings.TrimSuffix(u.Path, "/"), "/embeddings"):
		p.add(p.line(at+".url"), "%s.url ends in /embeddings, which is added to it; remove that part", at)
	}
	p.validateCAFile(at, e.CAFile, e.URL.Reveal())
	if e.Model == "" {
		p.missing(at+".model", "the name of the model, for example all-minilm")
	}
	if strings.ContainsFunc(e.Key.Reveal(), func(r rune) bool { return r < ' ' || r == 0x7f }) {
		p.add(p.line(at+".key"), "%s.key must be one line without control characters", at)
	}
	within := func(key string, value, most int) {
		if value < 1 || value > most {
			p.add(p.line(at+key), "%s%s is %d; it must be between 1 and %d", at, key, value, most)
		}
	}
	if e.Dimensions == 0 {
		p.missing(at+".dimensions", "the length of the model's vectors, for example 384")
	} else {
		within(".dimensions", e.Dimensions, embedding.DimensionsMax)
	}
	within(".batch", e.Batch, 256)
	within(".concurrency", e.Concurrency, 16)
	p.atLeast(at+".requests_per_minute", e.RequestsPerMinute, 0)
	if d := e.QueryTimeout.D(); d <= 0 || d > 10*time.Second {
		p.add(p.line(at+".query_timeout"), "%s.query_timeout is %v; it must be above 0 and at most 10s", at, d)
	}
}
