package vectors

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lanternist/lanternist/test/embedtest"
	"github.com/lanternist/lanternist/views/embedding"
)

var settings = &embedding.Settings{Embedder: "small", Model: embedtest.Model, Dimensions: 32}

func setOf(cfg *Config) *Set {
	cfg.Batch, cfg.Concurrency, cfg.QueryTimeout = 4, 2, cmp.Or(cfg.QueryTimeout, time.Minute)
	return NewSet(func(name string) (Config, bool) { return *cfg, name == "small" })
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got the error %v, want one with %q", err, text)
	}
}

func TestDocuments(t *testing.T) {
	server := embedtest.New(t, 32)
	server.Refuse(func(text string) bool { return strings.Contains(text, "poison") || len(text) > 300 })
	texts := []string{"a", "poison in a cup", "c", strings.Repeat("long ", 200), "e", "f", "g", "h", "i"}
	results, err := setOf(&Config{URL: server.URL()}).Documents(t.Context(), settings, texts)
	if err != nil {
		t.Fatal(err)
	}
	if results[1].Refusal == nil || !results[3].Shortened || results[0].Shortened {
		t.Errorf("only the long text is to be shortened: %+v", results[:4])
	}
	for i, text := range texts {
		if i != 1 && !slices.Equal(results[i].Values, embedtest.Vector(embedding.Cut(text, 250), 32)) {
			t.Errorf("%q has another vector, or the refusal %v", text, results[i].Refusal)
		}
	}
	for personal, want := range map[bool]string{false: "embedder small: answered 500: the input is too large to process", true: "embedder small: answered 500"} {
		results, err = setOf(&Config{URL: server.URL(), Personal: personal}).Documents(t.Context(), settings, []string{strings.Repeat("poison ", 9), "b"})
		if err != nil || fmt.Sprint(results[0].Refusal) != want || results[1].Values == nil {
			t.Errorf("got %v and %+v, want the refusal %q", err, results, want)
		}
	}
}

func TestOverloadShortensNoText(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength > 600 {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintf(w, `{"data":[{"embedding":%s}]}`, embedding.AppendValues(nil, embedtest.Vector("a", 32)))
	}))
	defer server.Close()
	results, err := setOf(&Config{URL: server.URL}).Documents(t.Context(), settings, []string{strings.Repeat("long ", 200)})
	if !errors.Is(err, ErrPostponed) || results[0].Refusal != nil || results[0].Values != nil {
		t.Errorf("got %+v, %v", results, err)
	}
}

func TestOutageRefusesNoText(t *testing.T) {
	for status, requests := range map[int]int{http.StatusInternalServerError: 2, http.StatusTooManyRequests: 1} {
		server := embedtest.New(t, 32)
		server.Fail(status, "")
		results, err := setOf(&Config{URL: server.URL()}).Documents(t.Context(), settings, []string{"a", "b"})
		if wantError(t, err, fmt.Sprint("answered ", status)); results[0].Refusal != nil || server.Requests() != requests {
			t.Errorf("status %d: got %+v after %d requests", status, results, server.Requests())
		}
	}
}

func TestRetryAfterHoldsBackOnlyDocuments(t *testing.T) {
	server := embedtest.New(t, 32)
	set := setOf(&Config{URL: server.URL()})
	server.Fail(http.StatusServiceUnavailable, "120")
	_, err := set.Documents(t.Context(), settings, []string{"a"})
	wantError(t, err, "it is busy")
	server.Heal()
	if _, err := set.Query(t.Context(), settings, "b"); err != nil {
		t.Error(err)
	}
	if set.clients["small"].limits.takeSpare() <= 0 {
		t.Error("documents do not wait")
	}
}

func TestQuery(t *testing.T) {
	server := embedtest.New(t, 32)
	server.RequireKey("right")
	cfg := &Config{URL: server.URL(), Key: "sk-wrong"}
	set := setOf(cfg)
	_, err := set.Query(t.Context(), settings, "sofa")
	if wantError(t, err, "embedders.small.key"); strings.Contains(err.Error(), cfg.Key) {
		t.Errorf("%v has the key", err)
	}
	cfg.Key = "right"
	for range 2 {
		if got, err := set.Query(t.Context(), settings, "sofa"); err != nil || !slices.Equal(got, embedtest.Vector("sofa", 32)) {
			t.Fatalf("got %v, %v", got, err)
		}
	}
	if got := server.Texts(); len(got) != 1 {
		t.Errorf("embedded %q, want the query once", got)
	}
	_, err = set.Query(t.Context(), &embedding.Settings{Embedder: "large"}, "sofa")
	wantError(t, err, `no embedder "large"`)
}

func TestQueryTimeout(t *testing.T) {
	ended := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-ended }))
	defer server.Close()
	defer close(ended)
	_, err := setOf(&Config{URL: server.URL, QueryTimeout: time.Millisecond}).Query(t.Context(), settings, "sofa")
	wantError(t, err, "no answer within 1ms; raise embedders.small.query_timeout")
}

func TestNewLimitsApplyToTextsUnderWay(t *testing.T) {
	server, lookups := embedtest.New(t, 32), 0
	set := NewSet(func(string) (Config, bool) {
		lookups++
		return Config{URL: server.URL(), Batch: map[bool]int{true: 1, false: 8}[lookups == 1], Concurrency: 1}, true
	})
	if _, err := set.Documents(t.Context(), settings, strings.Fields("a b c d e f g h i")); err != nil || server.Requests() != 2 {
		t.Errorf("got %v after %d requests, want one with the old size and one with the new size", err, server.Requests())
	}
}

func TestChangedModel(t *testing.T) {
	server := embedtest.New(t, 32)
	server.Swap("other")
	set := setOf(&Config{URL: server.URL()})
	set.Expect(settings, embedtest.Vector(embedding.Probe, 32))
	for range 2 {
		if _, err := set.Query(t.Context(), settings, "sofa"); !errors.Is(err, ErrChanged) || len(server.Texts()) > 0 {
			t.Errorf("got %v, and embedded %q", err, server.Texts())
		}
	}
	server.Heal()
	if _, err := set.Probe(t.Context(), settings); err != nil {
		t.Errorf("with the former model: %v", err)
	}
	set = setOf(&Config{URL: embedtest.New(t, 16).URL()})
	_, err := set.Probe(t.Context(), settings)
	wantError(t, err, "embedder small: its vectors have 16 dimensions, not 32")
	set.Expect(settings, embedtest.Vector(embedding.Probe, 32))
	if _, err := set.Probe(t.Context(), settings); !errors.Is(err, ErrChanged) {
		t.Errorf("with another length: %v", err)
	}
}

func TestAnswers(t *testing.T) {
	const good = `{"index":0,"embedding":[1,0]},`
	for second, want := range map[string]string{
		`{"index":0,"embedding":[1,0]}`:    "index 0 twice",
		`{"index":2,"embedding":[1,0]}`:    "index 2 twice, or for no text",
		`{"index":1,"embedding":[0,0]}`:    "zero or infinite",
		`{"index":1,"embedding":[1e30,0]}`: "zero or infinite",
		`{"index":1,"embedding":[1e40,0]}`: "not a finite number",
		`{"index":1,"embedding":[null,1]}`: "not a finite number",
		`{"index":1,"embedding":[1]}`:      "1 dimensions, not 2",
		`{"index":1,"embedding":"AAAA"}`:   "not in OpenAI's format",
		`{},{}`:                            "3 vectors for 2 texts",
	} {
		_, err := parseVectors([]byte(`{"data":[`+good+second+`]}`), 2, 2)
		wantError(t, err, want)
	}
}

func TestOddServices(t *testing.T) {
	mux := http.NewServeMux()
	mux.HandleFunc("/long/embeddings", func(w http.ResponseWriter, r *http.Request) {
		body := request{Dimensions: 64}
		json.NewDecoder(r.Body).Decode(&body)
		fmt.Fprintf(w, `{"data":[{"embedding":%s}]}`, embedding.AppendValues(nil, embedtest.Vector(body.Input[0], body.Dimensions)))
	})
	mux.HandleFunc("/large/embeddings", func(w http.ResponseWriter, _ *http.Request) { w.Write(make([]byte, 2*answerBytes)) })
	mux.HandleFunc("/echo/embeddings", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"error":"no sk-1"}`, http.StatusBadRequest)
	})
	mux.Handle("/moved/embeddings", http.RedirectHandler("/long/embeddings", http.StatusTemporaryRedirect))
	server := httptest.NewServer(mux)
	defer server.Close()
	if got, err := setOf(&Config{URL: server.URL + "/long/"}).Query(t.Context(), settings, "sofa"); len(got) != 32 {
		t.Errorf("a model that shortens its vectors on request: got %d dimensions, %v", len(got), err)
	}
	for path, want := range map[string]string{"/large": "has more than", "/echo": "answered 400: no ****", "/moved": "answered 307; check embedders.small.url"} {
		_, err := setOf(&Config{URL: server.URL + path, Key: "sk-1"}).Probe(t.Context(), settings)
		wantError(t, err, want)
	}
}

// TestQueriesComeFirst runs on a simulated clock.
func TestQueriesComeFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, began := newLimits(Config{Concurrency: 1, RequestsPerMinute: 30}), time.Now()
		for i := range 40 {
			query := i%4 == 3
			ctx, cancel := context.WithTimeout(t.Context(), map[bool]time.Duration{true: time.Millisecond, false: time.Hour}[query])
			leave, err := l.enter(ctx, query)
			if cancel(); err != nil {
				t.Fatalf("request %d: %v", i, err)
			}
			leave()
		}
		if took := time.Since(began); took < 75*time.Second || took > 80*time.Second {
			t.Errorf("40 requests took %v at 30 a minute", took)
		}
	})
}
