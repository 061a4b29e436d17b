package tracing

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/lanternist/lanternist/internal/outgoing"
)

// defaultService is the service.name if neither the configuration nor the environment has another one.
const defaultService = "lanternist"

// environment reads the variables of OpenTelemetry. Its errors contain no values, which may be secret.
type environment struct {
	get  func(string) string
	errs []error
}

// WithEnvironment returns the configuration with what the OTEL_* variables add to it. Its own settings take precedence.
// The URL of the result is "" if traces are off. As OpenTelemetry specifies, an invalid variable stops no program: it is
// ignored, and the error names it.
func (c Config) WithEnvironment(get func(string) string) (Config, error) {
	e := &environment{get: get}
	if e.disabled() {
		return Config{}, nil
	}
	// The variables of the exporter may have credentials for their endpoint, which another one must not receive.
	if endpoint := e.endpoint(); c.URL == "" || endpoint == "" || sameServer(c.URL, endpoint) {
		e.exporter(&c, endpoint)
	}
	if c.URL == "" {
		return Config{}, errors.Join(e.errs...)
	}
	attributes := e.pairs("OTEL_RESOURCE_ATTRIBUTES")
	maps.Copy(attributes, c.Attributes)
	c.Attributes = attributes
	if c.Service == "" || c.Service == defaultService {
		c.Service = cmp.Or(get("OTEL_SERVICE_NAME"), attributes[serviceName], defaultService)
	}
	return c, errors.Join(e.errs...)
}

func (e *environment) problem(name, want string) {
	e.errs = append(e.errs, fmt.Errorf("%s is ignored: want %s", name, want))
}

func (e *environment) disabled() bool {
	exporters := strings.ToLower(e.get("OTEL_TRACES_EXPORTER"))
	return strings.EqualFold(e.get("OTEL_SDK_DISABLED"), "true") || exporters != "" && !strings.Contains(exporters, "otlp")
}

// option returns the variable of an option of the exporter: the one for traces if it is set, else the general one.
func (e *environment) option(option string) (name, value string) {
	name = "OTEL_EXPORTER_OTLP_TRACES_" + option
	if e.get(name) == "" {
		name = "OTEL_EXPORTER_OTLP_" + option
	}
	return name, e.get(name)
}

// endpoint returns the URL for spans, or "". The general variable is a base URL; the one for traces is used as it is.
func (e *environment) endpoint() string {
	name, value := e.option("ENDPOINT")
	u, err := url.Parse(value)
	if value == "" || err != nil || strings.Contains(name, "TRACES") {
		return value
	}
	return u.JoinPath("v1/traces").String()
}

func sameServer(a, b string) bool {
	first, errFirst := url.Parse(a)
	second, errSecond := url.Parse(b)
	return errFirst == nil && errSecond == nil && first.Scheme == second.Scheme && first.Host == second.Host
}

// exporter adds the options of the exporter to c.
func (e *environment) exporter(c *Config, endpoint string) {
	if c.URL == "" && endpoint != "" && e.usable(endpoint) {
		c.URL, c.RenewableURL = endpoint, nil
	}
	if c.URL == "" {
		return
	}
	c.Headers = e.headers(c.Headers)
	if name, value := e.option("TIMEOUT"); value != "" {
		if ms, err := strconv.ParseUint(value, 10, 31); err == nil && ms > 0 {
			c.Timeout = time.Duration(ms) * time.Millisecond
		} else {
			e.problem(name, "a number of milliseconds above 0")
		}
	}
	name, compression := e.option("COMPRESSION")
	if c.Gzip = strings.EqualFold(compression, "gzip"); !c.Gzip && compression != "" && !strings.EqualFold(compression, "none") {
		e.problem(name, "gzip or none")
	}
	_, caFile := e.option("CERTIFICATE")
	_, certFile := e.option("CLIENT_CERTIFICATE")
	_, keyFile := e.option("CLIENT_KEY")
	var err error
	if c.TLS, err = (outgoing.TLS{CAFile: caFile, CertFile: certFile, KeyFile: keyFile}).Trust(); err != nil {
		e.errs = append(e.errs, fmt.Errorf("the certificates of OTEL_EXPORTER_OTLP_* are ignored: %w", err))
	}
}

// usable reports whether spans can be posted to the endpoint of the environment.
func (e *environment) usable(endpoint string) bool {
	name, _ := e.option("ENDPOINT")
	if u, err := url.Parse(endpoint); err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https" {
		e.problem(name, "a URL such as http://collector:4318")
		return false
	}
	if variable, protocol := e.option("PROTOCOL"); strings.EqualFold(protocol, "grpc") {
		e.problem(name, "an OTLP/HTTP receiver, but "+variable+" is grpc")
		return false
	}
	return true
}

// headers returns the headers of the environment together with the configured ones.
func (e *environment) headers(configured map[string]string) map[string]string {
	name, _ := e.option("HEADERS")
	headers := map[string]string{}
	for _, some := range []map[string]string{e.pairs(name), configured} {
		for key, value := range some {
			headers[http.CanonicalHeaderKey(key)] = value
		}
	}
	return headers
}

// pairs reads a variable of the form key=value,key=value, whose values are percent-encoded.
func (e *environment) pairs(name string) map[string]string {
	pairs := map[string]string{}
	for pair := range strings.SplitSeq(e.get(name), ",") {
		if strings.TrimSpace(pair) == "" {
			continue
		}
		key, value, found := strings.Cut(pair, "=")
		key = strings.TrimSpace(key)
		value, err := url.PathUnescape(strings.TrimSpace(value))
		if !found || key == "" || err != nil || strings.Contains(key, " ") || strings.ContainsFunc(key+value, unicode.IsControl) {
			e.problem(name, "key=value,key=value with percent-encoded values")
			return map[string]string{}
		}
		pairs[key] = value
	}
	return pairs
}
