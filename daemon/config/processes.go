package config

import (
	"cmp"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Processes configures the calls of processes. Events.Processes has their definitions.
type Processes struct {
	// Services has, by name, the HTTP services that steps may call. Default none.
	Services map[string]Service `yaml:"services,omitempty"`
}

// Service is an HTTP service that processes call.
type Service struct {
	// URL precedes the path of every request. Required.
	URL Secret `yaml:"url"`
	// Headers are sent with every request. Their values are references, as all secrets are. Default none.
	Headers map[string]Secret `yaml:"headers,omitempty"`
	// Timeout limits one attempt. Default 10s.
	Timeout Duration `yaml:"timeout"`
	// Concurrency limits the requests that are open at once. Default 16.
	Concurrency int `yaml:"concurrency"`
	// IdempotencyHeader has the ID that all attempts of a call share. Default Idempotency-Key.
	IdempotencyHeader string `yaml:"idempotency_header"`
	// CAFile is a PEM file with the authority that signed the service's certificate. Default the system's.
	CAFile string `yaml:"ca_file,omitempty"`
}

func (c *Processes) setDefaults() {
	for name, s := range c.Services {
		s.Timeout = cmp.Or(s.Timeout, Duration(10*time.Second))
		s.Concurrency = cmp.Or(s.Concurrency, 16)
		s.IdempotencyHeader = cmp.Or(s.IdempotencyHeader, "Idempotency-Key")
		c.Services[name] = s
	}
}

var (
	processServiceName = regexp.MustCompile(`^[a-z][a-z0-9_]{0,62}$`)
	serviceHeaderName  = regexp.MustCompile(`^[A-Za-z0-9_.-]+$`)
)

func (p *parser) validateProcesses(c *Config) {
	if len(c.Events.Processes) > 0 && c.Events.Store.URL.IsZero() {
		p.missing("events.store.url", "processes append their events with it, for example ${DATABASE_URL}")
	}
	for _, name := range slices.Sorted(maps.Keys(c.Processes.Services)) {
		at := "processes.services." + name
		if !processServiceName.MatchString(name) || name == "sql" {
			p.add(p.line(at), "%s: a name has lower-case letters, digits and _, begins with a letter, and is not sql", at)
		}
		p.validateService(at, c.Processes.Services[name])
	}
}

func (p *parser) validateService(at string, s Service) {
	u, err := url.Parse(s.URL.Reveal())
	if s.URL.IsZero() {
		p.missing(at+".url", "for example https://payments.example.com/v1")
	} else if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || strings.ContainsAny(s.URL.Reveal(), "?#") {
		p.add(p.line(at+".url"), "%s.url must be http:// or https://, a host and optionally a path", at)
	}
	p.validateCAFile(at, s.CAFile, s.URL.Reveal())
	if s.Timeout < 0 || s.Timeout.D() > 10*time.Minute {
		p.add(p.line(at+".timeout"), "%s.timeout is %v; it must be positive and at most 10m", at, s.Timeout)
	}
	if s.Concurrency < 1 || s.Concurrency > 256 {
		p.add(p.line(at+".concurrency"), "%s.concurrency is %d; it must be between 1 and 256", at, s.Concurrency)
	}
	if !serviceHeaderName.MatchString(s.IdempotencyHeader) {
		p.add(p.line(at+".idempotency_header"), "%s.idempotency_header: %q is no name of a header", at, s.IdempotencyHeader)
	}
	for _, name := range slices.Sorted(maps.Keys(s.Headers)) {
		if !serviceHeaderName.MatchString(name) || strings.ContainsAny(s.Headers[name].Reveal(), "\r\n\x00") {
			p.add(p.line(at+".headers."+name), "%s.headers: %q must be the name of a header, with a value of one line", at, name)
		}
	}
}
