package rules

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/internal/jsonscan"
)

// Selection is the parts of documents that a request asks for. A nil Selection has all parts.
type Selection struct {
	paths []string // sorted
	tree  *pathTree
}

// Select returns the selection of some paths.
func Select(paths []string) *Selection {
	return &Selection{paths: slices.Compact(slices.Sorted(slices.Values(paths))), tree: newPathTree(false, paths)}
}

// Project returns a document with only the selected paths, in the way of Grant.Project.
func (s *Selection) Project(document []byte) []byte {
	if s == nil {
		return document
	}
	return s.tree.project(document)
}

// Hash returns 16 hexadecimal digits that change with the paths, but not with their order. s must not be nil.
func (s *Selection) Hash() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", s.paths))
	return hex.EncodeToString(sum[:8])
}

// project returns the visible parts of a document.
func (t *pathTree) project(document []byte) []byte {
	s := jsonscan.New(document)
	if s.Peek() != '{' {
		return []byte("{}")
	}
	return t.appendObject(make([]byte, 0, len(document)), &s)
}
