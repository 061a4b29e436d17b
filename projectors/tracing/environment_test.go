package tracing

import (
	"compress/gzip"
	"encoding/pem"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// variables returns the lookup of an environment. The text has NAME=value without OTEL_; "*" is EXPORTER_OTLP_.
func variables(text string) func(string) string {
	all := map[string]string{}
	for variable := range strings.FieldsSeq(text) {
		name, value, _ := strings.Cut(variable, "=")
		all["OTEL_"+strings.Replace(name, "*", "EXPORTER_OTLP_", 1)] = value
	}
	return func(name string) string { return all[name] }
}

func TestEnvironment(t *testing.T) {
	file := Config{URL: "http://file/v1/traces", Service: "shop", Headers: map[string]string{"key": "file"}, Attributes: map[string]string{"a": "file"}}
	const off, plain = " map[]  map[] 0s", "http://env/v1/traces map[] lanternist map[] 0s"
	for _, c := range []struct {
		cfg                  Config
		env, want, complaint string
	}{
		{Config{}, "", off, ""},
		{Config{}, "SERVICE_NAME=x *TIMEOUT=x", off, ""},
		{Config{}, "*ENDPOINT=http://env", plain, ""},
		{Config{}, "*ENDPOINT=http://env/otlp/ *TIMEOUT=500 SERVICE_NAME=x", "http://env/otlp/v1/traces map[] x map[] 500ms", ""},
		{Config{}, "*ENDPOINT=http://a *TRACES_ENDPOINT=http://b *HEADERS=k=1 *TRACES_HEADERS=k=a%20b=,l=2", "http://b map[K:a b= L:2] lanternist map[] 0s", ""},
		{Config{Service: "lanternist"}, "*ENDPOINT=http://env RESOURCE_ATTRIBUTES=service.name=x", "http://env/v1/traces map[] x map[service.name:x] 0s", ""},
		{file, "*HEADERS=KEY=env,b=env SERVICE_NAME=x RESOURCE_ATTRIBUTES=a=env,b=env", "http://file/v1/traces map[B:env Key:file] shop map[a:file b:env] 0s", ""},
		{file, "*ENDPOINT=http://env *HEADERS=b=hunter2", "http://file/v1/traces map[key:file] shop map[a:file] 0s", ""},
		{file, "SDK_DISABLED=true", off, ""},
		{file, "TRACES_EXPORTER=none", off, ""},
		{Config{}, "*ENDPOINT=http://env *PROTOCOL=grpc", off, "OTEL_EXPORTER_OTLP_PROTOCOL is grpc"},
		{Config{}, "*ENDPOINT=env:4317", off, "OTEL_EXPORTER_OTLP_ENDPOINT is ignored"},
		{Config{}, "*ENDPOINT=http://env *HEADERS=a=1,hunter2", plain, "OTEL_EXPORTER_OTLP_HEADERS is ignored"},
		{Config{}, "*ENDPOINT=http://env *TIMEOUT=1s", plain, "milliseconds"},
		{Config{}, "*ENDPOINT=http://env *COMPRESSION=zip", plain, "gzip or none"},
	} {
		cfg, err := c.cfg.WithEnvironment(variables(c.env))
		if got := fmt.Sprintf("%s %v %s %v %v", cfg.URL, cfg.Headers, cfg.Service, cfg.Attributes, cfg.Timeout); got != c.want {
			t.Errorf("%s: %s, want %s", c.env, got, c.want)
		}
		if (err == nil) != (c.complaint == "") || err != nil && (!strings.Contains(err.Error(), c.complaint) || strings.Contains(err.Error(), "hunter2")) {
			t.Errorf("%s: %v, want %q", c.env, err, c.complaint)
		}
	}
}

func TestExportAsTheEnvironmentSays(t *testing.T) {
	collector := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		unzipped, err := gzip.NewReader(r.Body)
		if err != nil {
			t.Error(err)
			return
		}
		body, err := io.ReadAll(unzipped)
		if err != nil || r.URL.Path != "/v1/traces" || r.Header.Get("Content-Encoding") != "gzip" || r.Header.Get("Key") != "k" ||
			!strings.Contains(string(body), `{"key":"zone","value":{"stringValue":"eu"}}`) {
			t.Errorf("%s, header %v, %v: %s", r.URL, r.Header, err, body)
		}
	}))
	defer collector.Close()
	caFile := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(caFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: collector.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	cfg, err := Config{}.WithEnvironment(variables("*ENDPOINT=" + collector.URL + " *CERTIFICATE=" + caFile + " *COMPRESSION=gzip *HEADERS=key=k RESOURCE_ATTRIBUTES=zone=eu"))
	if err != nil {
		t.Fatal(err)
	}
	tracer := New(cfg, slog.New(slog.DiscardHandler))
	defer tracer.client.CloseIdleConnections()
	recordSpans(tracer, 1)
	tracer.flush(t.Context())
	wantCounts(t, tracer, 1, 0)
}
