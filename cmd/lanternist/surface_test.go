package main

import (
	"encoding/json"
	"flag"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/front"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/queue"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/eventstore/process/executor"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/tracing"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal/archive"
)

var update = flag.Bool("update", false, "add what is new to testdata/surface.txt, and write docs/reference/commands.md")

// surfaceFile lists everything that users and their programs can name: commands, flags, routes, parameters, fields,
// metrics and settings, one per line.
const surfaceFile = "testdata/surface.txt"

// TestSurface fails if a line of the file no longer exists in the program. With -update it adds new lines. Only a
// person may remove one.
func TestSurface(t *testing.T) {
	var now surface
	now.commands(newProgram(io.Discard).Model.Node)
	now.settings(reflect.TypeFor[config.Config](), "")
	now.api(t)
	slices.Sort(now)
	now = slices.Compact(now)
	text, err := os.ReadFile(surfaceFile)
	if err != nil && !*update {
		t.Fatal(err)
	}
	promised := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
	if len(text) == 0 {
		promised = nil
	}
	for _, line := range promised {
		if _, found := slices.BinarySearch(now, line); !found {
			t.Errorf("not there any more: %s", line)
		}
	}
	added := slices.DeleteFunc(slices.Clone(now), func(line string) bool { return slices.Contains(promised, line) })
	if *update {
		promised = append(promised, added...)
		slices.Sort(promised)
		if err := os.WriteFile(surfaceFile, []byte(strings.Join(promised, "\n")+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	} else if len(added) > 0 {
		t.Logf("%d lines are new; promise them with: go test ./cmd/lanternist -run TestSurface -update\n%s", len(added), strings.Join(added, "\n"))
	}
	t.Logf("%d promises", len(promised))
}

// surface has one line for each name that users can use.
type surface []string

func (s *surface) add(words ...string) { *s = append(*s, strings.Join(words, " ")) }

func (s *surface) commands(c *kong.Node) {
	s.add("command", c.FullPath())
	s.add("flag", c.FullPath(), "--help")
	s.add("flag", c.FullPath(), "-h")
	for _, f := range c.Flags {
		value := "=VALUE"
		if f.IsBool() {
			value = ""
		}
		s.add("flag", c.FullPath(), "--"+f.Name+value)
		if f.Short != 0 {
			s.add("flag", c.FullPath(), "-"+string(f.Short))
		}
	}
	for _, f := range c.Positional {
		s.add("argument", c.FullPath(), argumentLabel(f))
	}
	for _, child := range c.Children {
		s.commands(child)
	}
}

// settings adds the keys of lanternist.yaml that a type has.
func (s *surface) settings(t reflect.Type, path string) {
	switch t.Kind() {
	case reflect.Pointer:
		s.settings(t.Elem(), path)
		return
	case reflect.Slice:
		s.settings(t.Elem(), path+"[]")
		return
	case reflect.Map:
		s.settings(t.Elem(), path+".*")
		return
	}
	leaf := true
	if t.Kind() == reflect.Struct {
		for _, f := range reflect.VisibleFields(t) {
			name, options, _ := strings.Cut(f.Tag.Get("yaml"), ",")
			switch {
			case len(f.Index) > 1 || name == "-" || !f.IsExported():
			case name != "":
				leaf = false
				s.settings(f.Type, strings.TrimPrefix(path+"."+name, "."))
			case strings.Contains(options, "inline"):
				leaf = false
				s.settings(f.Type, path)
			}
		}
	}
	if leaf {
		s.add("setting", path)
	}
}

// described matches what a prometheus.Desc prints.
var described = regexp.MustCompile(`^Desc\{fqName: "([^"]+)", .*, variableLabels: \{(.*)\}\}$`)

// noMember is the member of an empty cluster.
type noMember struct{}

func (noMember) Self() cluster.Node       { return cluster.Node{} }
func (noMember) Roster() cluster.Roster   { return cluster.Roster{} }
func (noMember) Changed() <-chan struct{} { return nil }
func (noMember) Reachable() bool          { return false }

// api adds the metrics and the API's description of itself.
func (s *surface) api(t *testing.T) {
	registry := prometheus.NewRegistry()
	server, err := httpapi.New(route.Config{Epoch: "1-1"}, httpapi.Parts{Metrics: registry}, daemon.Quiet)
	if err != nil {
		t.Fatal(err)
	}
	for _, err := range []error{
		projectors.Register(registry, nil, nil, nil), projectors.RegisterSinks(registry, nil), deadletter.Register(registry, &deadletter.Store{}),
		archive.Register(registry, &archive.Archiver{}), envelopes.Register(registry, &envelopes.Translator{}), folds.Register(registry, &folds.Set{}),
		queue.Register(registry, nil), executor.New(executor.Config{}, nil, daemon.Quiet).Register(registry), tracing.Register(registry, tracing.New(tracing.Config{}, daemon.Quiet)),
		daemon.RegisterSummaries(registry, nil),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	node, err := front.Listen(t.Context(), route.Config{Listen: "127.0.0.1:0"}, front.Options{Member: noMember{}}, daemon.Quiet)
	if err != nil {
		t.Fatal(err)
	}
	defer node.Close()
	descs := make(chan *prometheus.Desc)
	go func() {
		registry.Describe(descs)
		node.Metrics().Describe(descs)
		close(descs)
	}()
	for d := range descs {
		parts := described.FindStringSubmatch(d.String())
		if parts == nil {
			t.Fatalf("a metric that cannot be read: %s", d)
		}
		s.add("metric", parts[1])
		for _, label := range strings.FieldsFunc(parts[2], func(c rune) bool { return c == ',' }) {
			s.add("metric", parts[1], "by", label)
		}
	}
	w := httptest.NewRecorder()
	server.Handler().ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://127.0.0.1/openapi.json", nil))
	var api description
	text, err := io.ReadAll(w.Result().Body)
	if err == nil {
		err = json.Unmarshal(text, &api)
	}
	if err != nil {
		t.Fatalf("status %d: %v", w.Code, err)
	}
	s.routes(&api)
}
