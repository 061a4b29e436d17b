// Package embedtest is an embedder for tests. It speaks OpenAI's format, and derives vectors from the hashes of words,
// so texts with common words are near. It records the texts that it embeds, and fails on demand.
package embedtest

import (
	"cmp"
	"encoding/json"
	"hash/fnv"
	"math"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"unicode"

	"github.com/lanternist/lanternist/views/embedding"
)

// Model is the model whose vectors Vector returns. Every other name gives other vectors.
const Model = "words"

// Vector returns the vector of a text by Model. Its length is 1.
func Vector(text string, dimensions int) []float32 { return VectorOf(Model, text, dimensions) }

// VectorOf returns the vector of a text by any model.
func VectorOf(model, text string, dimensions int) []float32 {
	words := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	if len(words) == 0 {
		words = []string{text}
	}
	sum := make([]float64, dimensions)
	for _, word := range words {
		random := rand.New(rand.NewPCG(hash(model), hash(word)))
		for i := range sum {
			sum[i] += random.NormFloat64()
		}
	}
	squares := 0.0
	for _, value := range sum {
		squares += value * value
	}
	vector := make([]float32, dimensions)
	for i, value := range sum {
		vector[i] = float32(value / math.Sqrt(squares))
	}
	return vector
}

func hash(text string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(text)) // it never fails
	return h.Sum64()
}

// Server is a running embedder. It is safe for concurrent use.
type Server struct {
	server     *httptest.Server
	dimensions int

	mu         sync.Mutex
	texts      []string
	requests   int
	key        string
	status     int
	retryAfter string
	refused    func(text string) bool
	refusal    int // the status for refused texts
	model      string
	held       chan struct{} // nil unless requests are held
}

// New starts an embedder, which stops when the test ends.
func New(t testing.TB, dimensions int) *Server {
	s := &Server{dimensions: dimensions}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /v1/embeddings", s.embed)
	s.server = httptest.NewServer(mux)
	t.Cleanup(func() {
		s.Heal()
		s.server.Close()
	})
	return s
}

// URL returns the value of the setting url.
func (s *Server) URL() string { return s.server.URL + "/v1" }

// Texts returns the texts that were embedded, in their order, without embedding.Probe.
func (s *Server) Texts() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.texts)
}

// Requests returns the number of requests, including probes and those that failed.
func (s *Server) Requests() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.requests
}

func (s *Server) change(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
}

// RequireKey makes the server answer requests without this key with 401. The answer quotes the wrong key.
func (s *Server) RequireKey(key string) { s.change(func() { s.key = key }) }

// Fail makes the server answer every request with a status, and with the header Retry-After unless that is "".
func (s *Server) Fail(status int, retryAfter string) {
	s.change(func() { s.status, s.retryAfter = status, retryAfter })
}

// Refuse makes the server answer a whole request with 500 if it has such a text, as llama.cpp does.
func (s *Server) Refuse(refused func(text string) bool) {
	s.RefuseWith(http.StatusInternalServerError, refused)
}

// RefuseWith is Refuse with another status.
func (s *Server) RefuseWith(status int, refused func(text string) bool) {
	s.change(func() { s.refusal, s.refused = status, refused })
}

// Swap makes the server use this model, whichever a request names.
func (s *Server) Swap(model string) { s.change(func() { s.model = model }) }

// Hold makes requests wait until Heal.
func (s *Server) Hold() {
	s.change(func() {
		if s.held == nil {
			s.held = make(chan struct{})
		}
	})
}

// Heal undoes Fail, Refuse, Swap and Hold.
func (s *Server) Heal() {
	s.change(func() {
		if s.held != nil {
			close(s.held)
		}
		s.status, s.retryAfter, s.refused, s.model, s.held = 0, "", nil, "", nil
	})
}

func (s *Server) embed(w http.ResponseWriter, r *http.Request) {
	var request struct {
		Model string   `json:"model"`
		Input []string `json:"input"`
	}
	if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
		refuse(w, http.StatusBadRequest, err.Error())
		return
	}
	var held chan struct{}
	s.change(func() { s.requests, held = s.requests+1, s.held })
	if held != nil {
		select {
		case <-held:
		case <-r.Context().Done():
			return
		}
	}
	model, ok := s.admit(w, r, request.Input)
	if !ok {
		return
	}
	var data []map[string]any
	for i, text := range slices.Backward(request.Input) { // a client must order them by index
		data = append(data, map[string]any{"index": i, "embedding": VectorOf(cmp.Or(model, request.Model), text, s.dimensions)})
	}
	answer(w, http.StatusOK, map[string]any{"object": "list", "data": data})
}

// admit records the texts of a request and returns the model of Swap, or answers with an error.
func (s *Server) admit(w http.ResponseWriter, r *http.Request, texts []string) (model string, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch given := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "); {
	case s.key != "" && given != s.key:
		refuse(w, http.StatusUnauthorized, "incorrect key: "+given)
	case s.status != 0:
		if s.retryAfter != "" {
			w.Header().Set("Retry-After", s.retryAfter)
		}
		refuse(w, s.status, "the test has stopped the embedder")
	case s.refused != nil && slices.ContainsFunc(texts, s.refused):
		refuse(w, s.refusal, "the input is too large to process")
	default:
		s.texts = append(s.texts, slices.DeleteFunc(slices.Clone(texts), func(text string) bool { return text == embedding.Probe })...)
		return s.model, true
	}
	return "", false
}

func refuse(w http.ResponseWriter, status int, message string) {
	answer(w, status, map[string]any{"error": map[string]string{"message": message}})
}

func answer(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // the client may have left
}
