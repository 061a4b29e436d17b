// Package openapitest checks in tests that the answers of an HTTP API agree with its OpenAPI document: the status and
// the content type are described, and a JSON body fits its schema. A response named "default" describes nothing.
package openapitest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

const documentName = "openapi.json"

// operation has the media types of each status.
type operation struct {
	Responses map[string]struct{ Content map[string]json.RawMessage }
}

// Document is a parsed OpenAPI document. It is safe for concurrent use.
type Document struct {
	paths  map[string]map[string]operation // by path and method
	routes *http.ServeMux

	mu       sync.Mutex
	compiler *jsonschema.Compiler
}

// Parse reads an OpenAPI 3.1 document.
func Parse(text []byte) (*Document, error) {
	var parsed struct {
		Paths map[string]map[string]operation
	}
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	d := &Document{routes: http.NewServeMux(), compiler: jsonschema.NewCompiler()}
	if err = errors.Join(err, json.Unmarshal(text, &parsed), d.compiler.AddResource(documentName, value)); err != nil {
		return nil, fmt.Errorf("read OpenAPI document: %w", err)
	}
	d.paths = parsed.Paths
	for path, methods := range d.paths {
		for method := range methods {
			d.routes.Handle(strings.ToUpper(method)+" "+path, http.NotFoundHandler())
		}
	}
	return d, nil
}

// Validate checks JSON against the schema at a place in the document, such as components, schemas, Status.
func (d *Document) Validate(text []byte, place ...string) error {
	pointer := ""
	for _, name := range place {
		pointer += "/" + url.PathEscape(strings.NewReplacer("~", "~0", "/", "~1").Replace(name))
	}
	d.mu.Lock()
	schema, err := d.compiler.Compile(documentName + "#" + pointer)
	d.mu.Unlock()
	if err != nil {
		return err
	}
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		return err
	}
	return schema.Validate(value)
}

// Check returns an error if the document does not describe an answer. It ignores requests that match no operation,
// and the redirects of a ServeMux. It reads a JSON body and replaces it with a copy; other bodies may be endless.
func (d *Document) Check(r *http.Response, prefix string) error {
	target := *r.Request.URL
	target.Path, target.RawPath = strings.TrimPrefix(target.Path, prefix), strings.TrimPrefix(target.RawPath, prefix)
	_, pattern := d.routes.Handler(&http.Request{Method: r.Request.Method, URL: &target})
	method, path, found := strings.Cut(pattern, " ")
	if !found || r.StatusCode/100 == 3 && r.Header.Get("Location") != "" {
		return nil
	}
	method, status := strings.ToLower(method), strconv.Itoa(r.StatusCode)
	response, ok := d.paths[path][method].Responses[status]
	if !ok {
		return fmt.Errorf("%s: status %s is not described", pattern, status)
	}
	if r.StatusCode == http.StatusNoContent || r.StatusCode == http.StatusNotModified || r.Request.Method == http.MethodHead {
		return nil
	}
	kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if err != nil || response.Content[kind] == nil {
		return fmt.Errorf("%s: status %s with Content-Type %q is not described", pattern, status, r.Header.Get("Content-Type"))
	}
	if !strings.HasSuffix(kind, "json") {
		return nil
	}
	body, complete := keepBody(r)
	if !complete {
		return nil
	}
	if err := d.Validate(body, "paths", path, method, "responses", status, "content", kind, "schema"); err != nil {
		return fmt.Errorf("%s: status %s: %w\nin %.2000s", pattern, status, err, body)
	}
	return nil
}

// keepBody reads the body of an answer, and lets the caller of the request read the same bytes and the same error.
func keepBody(r *http.Response) (body []byte, complete bool) {
	body, err := io.ReadAll(r.Body)
	rest := io.Reader(http.NoBody)
	if err != nil {
		rest = failingReader{err}
	}
	r.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(body), rest), r.Body}
	return body, err == nil
}

type failingReader struct{ err error }

func (r failingReader) Read([]byte) (int, error) { return 0, r.err }

// Transport checks every answer that passes through it.
type Transport struct {
	Next     http.RoundTripper
	Document *Document
	Prefix   string       // of the paths of requests, which the document's paths do not have
	Report   func(...any) // is called with each difference, such as testing.T.Error
}

// RoundTrip implements http.RoundTripper.
func (t *Transport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := t.Next.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	if err := t.Document.Check(response, t.Prefix); err != nil {
		t.Report("the answer differs from /openapi.json:", err)
	}
	return response, nil
}
