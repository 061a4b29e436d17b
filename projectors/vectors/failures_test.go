package vectors

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/time/rate"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/test/embedtest"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views/embedding"
)

// service is an embedder without a network, for a simulated clock. It returns the status for some texts.
type service func(ctx context.Context, texts []string) int

// disconnect is the status of a broken connection.
const disconnect = 0

func (s service) RoundTrip(r *http.Request) (*http.Response, error) {
	var body request
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
		return nil, err
	}
	status := s(r.Context(), body.Input)
	if status == disconnect {
		return nil, io.ErrUnexpectedEOF
	}
	w := httptest.NewRecorder()
	w.WriteHeader(status)
	writeVectors(w, body.Input, 32)
	return w.Result(), nil
}

func writeVectors(w io.Writer, texts []string, dimensions int) {
	var data []any
	for _, text := range texts {
		data = append(data, map[string]any{"embedding": embedtest.Vector(text, dimensions)})
	}
	json.NewEncoder(w).Encode(map[string]any{"data": data})
}

// set returns a set with the default settings.
func (s service) set() *Set {
	cfg := Config{URL: "http://127.0.0.1", Batch: 32, Concurrency: 2, QueryTimeout: time.Second}
	set := NewSet(func(string) (Config, bool) { return cfg, true })
	set.clients["small"] = newClient("small", cfg)
	set.clients["small"].http = &http.Client{Transport: s}
	return set
}

func simulate(t *testing.T, name any, test func(*testing.T)) {
	t.Run(fmt.Sprint(name), func(t *testing.T) { synctest.Test(t, test) })
}

func numbered(n, bytes int) (texts []string) {
	for i := range n {
		texts = append(texts, fmt.Sprintf("%0*d", bytes, i))
	}
	return texts
}

// wantAfter sends texts for a time as a projector does. All but the pending and the refused ones must get their vectors.
func wantAfter(t *testing.T, set *Set, texts []string, limit time.Duration, pending, refused []string) {
	t.Helper()
	var waits backoff.Backoff
	var letters []string
	for end := time.Now().Add(limit); len(texts) > 0 && time.Now().Before(end); backoff.Sleep(t.Context(), waits.Next()) {
		if _, err := set.Probe(t.Context(), settings); err != nil {
			continue
		}
		results, err := set.Documents(t.Context(), settings, texts)
		var left []string
		for i, r := range results {
			switch {
			case r.Refusal != nil:
				letters = append(letters, texts[i])
			case r.Values == nil && err != nil:
				left = append(left, texts[i])
			case !slices.Equal(r.Values, embedtest.Vector(texts[i], 32)):
				t.Fatalf("%.20q has a wrong vector", texts[i])
			}
		}
		texts = left
	}
	if slices.Sort(letters); !slices.Equal(texts, pending) || !slices.Equal(letters, refused) {
		t.Fatalf("%d texts are pending and %d refused, want %d and %d", len(texts), len(letters), len(pending), len(refused))
	}
}

func TestFailedReplicaRefusesNoText(t *testing.T) {
	for _, status := range []int{408, 502, 503, 504, disconnect} {
		simulate(t, status, func(t *testing.T) {
			var requests atomic.Int64
			set := service(func(context.Context, []string) int { return []int{status, 200}[requests.Add(1)%2] }).set()
			wantAfter(t, set, numbered(20, 10), time.Minute, nil, nil)
		})
	}
	simulate(t, "at random", func(t *testing.T) {
		seed := testplan.Seed(t)
		var requests atomic.Uint64
		set := service(func(context.Context, []string) int {
			return []int{503, 503, 200}[rand.New(rand.NewPCG(seed, requests.Add(1))).IntN(3)]
		}).set()
		wantAfter(t, set, numbered(256, 10), 24*time.Hour, nil, nil)
	})
	simulate(t, "only the probe works", func(t *testing.T) {
		status, texts := 503, numbered(20, 10)
		set := service(func(_ context.Context, texts []string) int {
			if texts[0] == embedding.Probe {
				return 200
			}
			return status
		}).set()
		wantAfter(t, set, texts, 4*time.Minute, texts, nil)
		status = 200
		wantAfter(t, set, texts, time.Minute, nil, nil)
	})
}

func TestTextThatBreaksTheService(t *testing.T) {
	for _, restart := range []time.Duration{0, 5 * time.Second, time.Minute} {
		simulate(t, restart, func(t *testing.T) {
			var downUntil atomic.Int64
			texts := numbered(100, 10)
			fatal := []string{texts[0], texts[40]}
			set := service(func(_ context.Context, texts []string) int {
				if time.Now().UnixNano() < downUntil.Load() {
					return 502
				}
				if slices.Contains(texts, fatal[0]) || slices.Contains(texts, fatal[1]) {
					downUntil.Store(time.Now().Add(restart).UnixNano())
					return disconnect
				}
				return 200
			}).set()
			wantAfter(t, set, texts, 2*time.Hour, nil, fatal)
			wantAfter(t, set, fatal[:1], restart+time.Minute, nil, fatal[:1])
		})
	}
}

// quota returns a service that accepts requests up to a cost for each minute.
func quota(perMinute int, cost func(texts []string) int) service {
	left := rate.NewLimiter(rate.Limit(perMinute)/60, perMinute)
	return func(ctx context.Context, texts []string) int {
		if !left.AllowN(time.Now(), cost(texts)) {
			return 429
		}
		if backoff.Sleep(ctx, 100*time.Millisecond) != nil {
			return disconnect
		}
		return 200
	}
}

func TestQuotas(t *testing.T) {
	tokens := func(texts []string) int { return len(strings.Join(texts, "")) / 4 }
	simulate(t, "a batch above the quota of tokens", func(t *testing.T) {
		wantAfter(t, quota(10_000, tokens).set(), numbered(64, 1500), 2*time.Minute, nil, nil)
	})
	simulate(t, "a text above it", func(t *testing.T) {
		long := numbered(1, 8000)
		wantAfter(t, quota(1000, tokens).set(), slices.Concat(long, numbered(64, 10)), time.Hour, long, nil)
	})
	simulate(t, "a quota of requests keeps the size", func(t *testing.T) {
		wantAfter(t, quota(3, func([]string) int { return 1 }).set(), numbered(256, 10), 5*time.Minute, nil, nil)
	})
	simulate(t, "the size follows a changed quota", func(t *testing.T) {
		most := 32
		var full atomic.Int64
		set := service(func(_ context.Context, texts []string) int {
			if len(texts) > most {
				return 429
			}
			full.Add(int64(len(texts) / 32))
			return 200
		}).set()
		for _, most = range []int{32, 20, 32} {
			full.Store(0)
			wantAfter(t, set, numbered(400, 10), time.Hour, nil, nil)
		}
		if full.Load() == 0 {
			t.Error("the batches stay small")
		}
	})
}

func TestSearchesLoadAnIdleModel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var loaded atomic.Bool
		set := service(func(ctx context.Context, _ []string) int {
			if !loaded.Load() && backoff.Sleep(ctx, 2*time.Second) != nil {
				return disconnect
			}
			loaded.Store(true)
			return 200
		}).set()
		for _, text := range []string{"after a probe", "without a probe"} {
			loaded.Store(false)
			ctx, cancel := context.WithCancel(t.Context())
			if _, err := set.Query(ctx, settings, text); err == nil {
				t.Error("the search has waited for the model")
			}
			cancel()
			backoff.Sleep(t.Context(), 2*time.Second)
			if _, err := set.Query(t.Context(), settings, text); err != nil {
				t.Errorf("%s: %v", text, err)
			}
		}
	})
}

func TestAbandonedRequestsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var open atomic.Int64
		set := service(func(ctx context.Context, _ []string) int {
			open.Add(1)
			defer open.Add(-1)
			<-ctx.Done()
			return disconnect
		}).set()
		for range 2 {
			for _, text := range numbered(20, 2) {
				_, err := set.Query(t.Context(), settings, text)
				wantError(t, err, "no answer within 1s")
			}
			if synctest.Wait(); open.Load() != 4 {
				t.Errorf("%d requests continue, want 4", open.Load())
			}
			if backoff.Sleep(t.Context(), requestTimeout); open.Load() != 0 {
				t.Errorf("%d requests do not end", open.Load())
			}
		}
	})
}

func TestVoyage(t *testing.T) {
	var requests atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		body := struct {
			Model  string
			Input  []string
			Length int `json:"output_dimension"`
		}{Length: 64}
		strict := json.NewDecoder(r.Body)
		strict.DisallowUnknownFields()
		switch {
		case strict.Decode(&body) != nil:
			http.Error(w, `{"detail":"an argument is not supported"}`, http.StatusBadRequest)
		case body.Model == "":
			http.Error(w, `{"detail":[{"loc":["body","model"],"msg":"field required"}]}`, http.StatusUnprocessableEntity)
		case body.Model != embedtest.Model:
			http.Error(w, `{"detail":"unknown model"}`, http.StatusBadRequest)
		default:
			writeVectors(w, body.Input, body.Length)
		}
	}))
	defer server.Close()
	set := setOf(&Config{URL: server.URL})
	for _, dimensions := range []int{64, 32} {
		s := &embedding.Settings{Embedder: "small", Model: embedtest.Model, Dimensions: dimensions}
		if _, err := set.Query(t.Context(), s, "sofa"); err != nil {
			t.Fatal(err)
		}
		requests.Store(0)
		results, err := set.Documents(t.Context(), s, []string{"a", "b"})
		if err != nil || !slices.Equal(results[1].Values, embedtest.Vector("b", dimensions)) || requests.Load() != 1 {
			t.Errorf("got %v and %v after %d requests", results, err, requests.Load())
		}
	}
	for model, want := range map[string]string{"other": "answered 400: unknown model", "": "answered 422: field required"} {
		_, err := set.Probe(t.Context(), &embedding.Settings{Embedder: "small", Model: model, Dimensions: 32})
		wantError(t, err, want)
	}
}

func TestLimitOfTextsIsLearned(t *testing.T) {
	texts := numbered(640, 5)
	for name, c := range map[string]struct {
		refuses func([]string) bool
		reduced []int
	}{
		"ten texts":    {func(sent []string) bool { return len(sent) > 10 }, []int{8}},
		"one bad text": {func(sent []string) bool { return slices.Contains(sent, texts[0]) }, nil},
	} {
		var refused atomic.Int64
		results, err := service(func(_ context.Context, sent []string) int {
			if c.refuses(sent) {
				refused.Add(1)
				return http.StatusBadRequest
			}
			return http.StatusOK
		}).set().Documents(t.Context(), settings, texts)
		var reduced []int
		for i, r := range results {
			if r.ReducedBatch > 0 {
				reduced = append(reduced, r.ReducedBatch)
			}
			if (r.Values == nil) != c.refuses(texts[i:i+1]) {
				t.Errorf("%s: text %d has the result %+v", name, i, r)
			}
		}
		if err != nil || refused.Load() > 7 || !slices.Equal(reduced, c.reduced) {
			t.Errorf("%s: %d refused requests, reduced to %v: %v", name, refused.Load(), reduced, err)
		}
	}
}
