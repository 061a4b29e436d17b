package config

import (
	"fmt"
	"regexp"
	"strings"
)

// protections are the settings whose default protects less than any value. An empty password for another server is not
// among them, because that server decides whether it needs one. The section access refuses its own empty values,
// and validateCAFile reports those of services.
var protections = []struct {
	path   *regexp.Regexp
	effect string
	// applies reports whether an empty value has the effect; nil: always.
	applies func(c *Config) bool
}{
	{regexp.MustCompile(`^http\.token$`), "the API would need no credential", func(c *Config) bool { return c.Access == nil }},
	{regexp.MustCompile(`^http\.tls_(cert|key)$`), "the API would not use TLS", nil},
	{regexp.MustCompile(`^cluster\.ca_file$`), anyAuthority, func(c *Config) bool {
		return c.Cluster != nil && c.Cluster.CAFile == "" && c.HTTP.TLSCert != ""
	}},
	{regexp.MustCompile(`^redis\.ca_file$`), anyAuthority, func(c *Config) bool {
		return c.Redis != nil && strings.HasPrefix(c.Redis.URL.Reveal(), "rediss") && c.Redis.CAFile == ""
	}},
	{regexp.MustCompile(`^elasticsearch\.(ca_file|fingerprint)$`), anyAuthority, func(c *Config) bool {
		e := c.Elasticsearch
		return e != nil && strings.HasPrefix(e.URL.Reveal(), "https") && e.CAFile == "" && e.Fingerprint == ""
	}},
}

// anyAuthority is the only effect that gets a warning instead of a refusal: certificates are still verified.
const anyAuthority = "every authority of the system is trusted"

// emptyReference is a variable or a file that has only white space.
type emptyReference struct {
	line   int
	path   string
	text   string // such as ${NAME}
	before string // the text of the value before it
	whole  bool   // all references of the value are empty
}

// expand returns the value that parts stand for, and records the empty references.
func (p *parser) expand(parts []valuePart, line int, path string) string {
	var empty []emptyReference
	var value strings.Builder
	whole := true
	for _, part := range parts {
		text := part.text
		if part.reference {
			if text = p.referenced(part, line, path); strings.TrimSpace(text) == "" {
				empty = append(empty, emptyReference{line: line, path: path, text: part.text, before: value.String()})
			} else {
				whole = false
			}
		}
		value.WriteString(text)
	}
	for _, e := range empty {
		e.whole = whole
		p.empty = append(p.empty, e)
	}
	return value.String()
}

// tlsParameter matches a URL up to the value of a parameter that asks for TLS.
var tlsParameter = regexp.MustCompile(`[?& ](sslmode|tls)=$`)

// reportEmptyReferences reports each empty reference that would weaken authentication, signing or encryption.
func (p *parser) reportEmptyReferences(c *Config) {
	for _, e := range p.empty {
		if effect := e.effect(c); effect != "" && !p.refused[e.path] {
			p.reportEmptyReference(e, effect)
		}
	}
}

func (p *parser) reportEmptyReference(e emptyReference, effect string) {
	text := fmt.Sprintf("%s: %s is empty, so %s; give it a value, or remove it from the file", e.path, e.text, effect)
	if effect == anyAuthority {
		p.warnings = append(p.warnings, Problem{File: p.file, Line: e.line, Text: text})
		return
	}
	p.addFor(e.path, e.line, "%s", text)
	p.refused[e.path] = true
}

// effect returns the protection that is lost because the reference is empty, or "".
func (e emptyReference) effect(c *Config) string {
	switch {
	case isURL(e.path) && tlsParameter.MatchString(e.before):
		return "the connection might not use TLS"
	case !e.whole:
		return ""
	case e.path == "http.token" && !c.HTTP.Token.IsZero():
		return "the token would have no secret part"
	}
	for name, consumer := range c.Events.Consumers {
		if e.path == "events.consumers."+name+".to.secret" && consumer.To != nil && !consumer.To.Webhook.IsZero() {
			return "requests would not be signed"
		}
	}
	for _, protection := range protections {
		if protection.path.MatchString(e.path) && (protection.applies == nil || protection.applies(c)) {
			return protection.effect
		}
	}
	return ""
}
