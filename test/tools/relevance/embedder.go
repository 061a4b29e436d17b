package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
)

// cacheFormat is the number of the cache file's format: a sequence of records, in little-endian order.
const cacheFormat = 1

type vector = [devstack.ModelDimensions]float32

type record struct {
	Text   [sha256.Size]byte // hash
	Vector vector
}

// embedder answers requests for vectors in OpenAI's format. It asks the model only for texts that its file lacks.
type embedder struct {
	model string // URL
	// stopped makes requests with a new text fail, so their documents stay pending.
	stopped atomic.Bool

	mu      sync.Mutex
	file    *os.File
	vectors map[[sha256.Size]byte]vector
}

// openEmbedder returns an embedder whose file is in devstack's cache.
func openEmbedder(model string) (*embedder, error) {
	dir, err := servers.CacheDir()
	if err != nil {
		return nil, err
	}
	return openEmbedderAt(model, filepath.Join(dir, fmt.Sprintf("vectors-%d-%s", cacheFormat, path.Base(devstack.ModelName))))
}

func openEmbedderAt(model, name string) (*embedder, error) {
	file, err := os.OpenFile(name, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600)
	if err != nil {
		return nil, fmt.Errorf("open cached vectors: %w", err)
	}
	e := &embedder{model: model, file: file, vectors: map[[sha256.Size]byte]vector{}}
	for size := 0; err == nil; size += binary.Size(record{}) {
		var r record
		switch err = binary.Read(file, binary.LittleEndian, &r); {
		case err == nil:
			e.vectors[r.Text] = r.Vector
		case errors.Is(err, io.EOF):
			return e, nil
		case errors.Is(err, io.ErrUnexpectedEOF): // an earlier run ended within a write
			if err = file.Truncate(int64(size)); err == nil {
				return e, nil
			}
		}
	}
	return nil, errors.Join(fmt.Errorf("read cached vectors: %w", err), file.Close())
}

func (e *embedder) close() error { return e.file.Close() }

// embeddings is an answer in OpenAI's format.
type embeddings struct {
	Data []embedded `json:"data"`
}

type embedded struct {
	Index     int       `json:"index"`
	Embedding []float32 `json:"embedding"`
}

var errStopped = errors.New("the embedder is stopped")

// ServeHTTP fails a whole request with 500 if the model refuses one text, as the model's own server does.
func (e *embedder) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	var request struct{ Input []string }
	if err := json.NewDecoder(req.Body).Decode(&request); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	var all embeddings
	for i, text := range request.Input {
		v, err := e.vectorOf(req.Context(), text)
		if errors.Is(err, errStopped) { // after another status, the daemon would shorten the text and then give it up
			w.Header().Set("Retry-After", "1")
			http.Error(w, err.Error(), http.StatusTooManyRequests)
			return
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		all.Data = append(all.Data, embedded{i, v[:]})
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(all) // the client may have left
}

// vectorOf returns the vector of a text from the file, or else from the model.
func (e *embedder) vectorOf(ctx context.Context, text string) (v vector, err error) {
	hash := sha256.Sum256([]byte(text))
	e.mu.Lock()
	v, known := e.vectors[hash]
	e.mu.Unlock()
	if known {
		return v, nil
	}
	if e.stopped.Load() {
		return v, errStopped
	}
	if v, err = e.compute(ctx, text); err != nil {
		return v, err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.vectors[hash] = v
	return v, binary.Write(e.file, binary.LittleEndian, record{hash, v})
}

func (e *embedder) compute(ctx context.Context, text string) (v vector, err error) {
	request, err := json.Marshal(map[string]any{"input": []string{text}})
	if err != nil {
		return v, err
	}
	body, err := fetch(ctx, http.MethodPost, e.model+"/embeddings", "", bytes.NewReader(request))
	if err != nil {
		return v, err
	}
	var got embeddings
	if err := json.Unmarshal(body, &got); err != nil {
		return v, fmt.Errorf("answer of the model: %w", err)
	}
	if len(got.Data) != 1 || len(got.Data[0].Embedding) != len(v) {
		return v, fmt.Errorf("the model did not return one vector of %d numbers", len(v))
	}
	return vector(got.Data[0].Embedding), nil
}
