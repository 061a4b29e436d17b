// Package embedding describes the vectors of a view: which model computes them, and from which text.
package embedding

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
)

// Limits and defaults of Settings.
const (
	// DimensionsMax is the most that an HNSW index of pgvector takes.
	DimensionsMax   = 2000
	MaxBytesDefault = 2000
	MaxBytesMax     = 32 << 10
	// QueryText stands for the searched text in Settings.Query.
	QueryText = "{text}"
)

// Settings is the part of an embedding section that decides the vectors. Generations store it as JSON.
type Settings struct {
	Embedder   string `json:"embedder"` // its name in the configuration
	Model      string `json:"model"`
	Dimensions int    `json:"dimensions"`
	Document   string `json:"document"` // see Template
	Query      string `json:"query"`    // has QueryText
	MaxBytes   int    `json:"max_bytes"`
}

// Hash is equal for settings that give the same vectors. It does not cover the embedder, which only serves the model.
func (s *Settings) Hash() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "embedding 1 %q %d %q %q %d", s.Model, s.Dimensions, s.Document, s.Query, s.MaxBytes))
	return hex.EncodeToString(sum[:16])
}

// Template returns the template of the documents' texts.
func (s *Settings) Template() *Template {
	t, _ := ParseTemplate(s.Document, s.MaxBytes) // package views refuses an invalid one
	return t
}

// QueryOf returns what the model gets for a searched text.
func (s *Settings) QueryOf(text string) string {
	return Cut(strings.ReplaceAll(s.Query, QueryText, strings.Join(strings.Fields(text), " ")), s.MaxBytes)
}

// Vector is what a sink stores with a document of a view that has an embedding section. The zero value means that the
// document has no vector and needs none.
type Vector struct {
	// Values has Settings.Dimensions finite numbers, which are not all zero. It is nil if there is no vector.
	Values []float32
	// Pending marks a document whose vector is still to be computed. Values is then nil.
	Pending bool
}
