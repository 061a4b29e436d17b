package main

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/embedtest"
	"github.com/lanternist/lanternist/views"
)

func TestWrongFlagsAreAllNamed(t *testing.T) {
	for args, wants := range map[string][]string{
		"":           {"make relevance DATA=folder"},
		"-queries 5": {"-queries does not apply"},
		"-data " + writeCatalog(t, header) + " -dev -queries -1": {"-dev does not apply", "must be positive"},
		"-engines meilisearch": {"meilisearch applies only"},
		"-data " + t.TempDir() + " -dev -engines solr,postgres,postgres,opensearch-2 more": {
			`no engine "solr"`, "postgres is named twice", "add -words", "arguments: more", documentsFile, "dev.tsv", scriptFile,
		},
	} {
		_, err := parseOptions(strings.Fields(args), io.Discard)
		for _, want := range wants {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%q: got %v, want %q", args, err, want)
			}
		}
	}
}

func TestDefinitionsAreValid(t *testing.T) {
	for _, engine := range engines {
		for _, m := range (options{}).methodsOf(engine) {
			if _, err := views.Parse(m.view, []byte(definition(m.view, engine))); err != nil {
				t.Errorf("%s on %s: %v", m.view, engine, err)
			}
		}
	}
}

func TestTables(t *testing.T) {
	all := results{
		postgres: {
			"q, all words":                   {0.5, [][]string{{"1", "2", "3"}, nil}},
			"q, any word, postgres.language": {0.75, [][]string{{"1"}, {"2"}}},
		},
		"elasticsearch": {"q, all words": {0.25, [][]string{{"3", "1"}, {"2"}}}},
	}
	var out strings.Builder
	if err := all.print(&out, options{queries: "dev.tsv", engines: engines[:2]}); err != nil {
		t.Fatal(err)
	}
	const want = `dev.tsv: 2 queries

nDCG@10 (empty answers)          postgres    elasticsearch
q, all words                     0.500 (1)   0.250 (0)
q, any word, postgres.language   0.750 (0)

first ten hits in common   postgres, elasticsearch
q, all words               50.0%
`
	if !slices.Equal(strings.Fields(out.String()), strings.Fields(want)) {
		t.Errorf("got\n%s\nwant\n%s", &out, want)
	}
}

func TestEmbedderComputesEachTextOnce(t *testing.T) {
	model, file := embedtest.New(t, devstack.ModelDimensions), filepath.Join(t.TempDir(), "vectors")
	model.Swap(embedtest.Model)
	run := func(texts ...string) *embedder {
		t.Helper()
		e, err := openEmbedderAt(model.URL(), file)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { e.close() })
		for _, text := range texts {
			if v, err := e.vectorOf(t.Context(), text); err != nil || !slices.Equal(v[:], embedtest.Vector(text, len(v))) {
				t.Fatalf("%q has another vector than the model's (error %v)", text, err)
			}
		}
		return e
	}
	run("lamp", "sofa", "lamp")
	info, err := os.Stat(file)
	if err := errors.Join(err, os.Truncate(file, info.Size()-1)); err != nil {
		t.Fatal(err)
	}
	run("lamp", "sofa", "desk")
	e := run("lamp", "sofa", "desk")
	if got, want := model.Texts(), []string{"lamp", "sofa", "sofa", "desk"}; !slices.Equal(got, want) {
		t.Errorf("the model got %q, want %q", got, want)
	}
	e.stopped.Store(true)
	_, known := e.vectorOf(t.Context(), "lamp")
	if _, err := e.vectorOf(t.Context(), "shelf"); known != nil || !errors.Is(err, errStopped) {
		t.Errorf("when stopped: %v for a known text and %v for a new one, want only the second to fail", known, err)
	}
}
