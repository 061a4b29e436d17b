package search

import (
	"bytes"
	"strings"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/internal/sqlvalue"
	"github.com/lanternist/lanternist/views"
)

// A companion is a member with other forms of a field's values; see contains.go and numbers.go. It directly follows the
// field, so that it belongs to the same element of a nested list. It stands between two carriage returns, by which reads
// remove that of any definition. No composed document has that character, not even as white space.
const (
	companionPrefix = idObject + "_"
	companionStart  = "\r,\"" + companionPrefix
	companionEnd    = '\r'
)

// companionField returns the path of a field's companion.
func companionField(path string) string {
	return path[:strings.LastIndexByte(path, '.')+1] + companionPrefix + sqlvalue.Digest(path)
}

// companion describes the companion of one field.
type companion struct {
	path    string
	mapping object
	// elements appends the elements of the companion for the field's JSON, each with a comma after it.
	elements func(dst, value []byte) []byte
}

// companionWriter adds companions to documents. It is safe for concurrent use.
type companionWriter struct {
	list   []companion
	fields []string // the path of each member
	starts []string // of each member, up to its first element
	paths  *jsonscan.Paths
}

// addCompanions gives the store's indices the companions that its view needs.
func (s *Store) addCompanions(view *views.View) {
	w := &companionWriter{list: append(s.containsCompanions(view.Contains()), s.numbersCompanions()...)}
	var paths []string
	for _, c := range w.list {
		paths, w.starts = append(paths, c.path), append(w.starts, companionStart+sqlvalue.Digest(c.path)+`":[`)
		w.fields = append(w.fields, companionField(c.path))
		s.index.properties = overlay(s.index.properties, properties{companionField(c.path): c.mapping})
	}
	if len(paths) > 0 {
		w.paths, s.companions = jsonscan.NewPaths(paths), w
		s.index.allowFields()
	}
}

// size estimates the bytes that the companions add to a document. w may be nil.
func (w *companionWriter) size(d *views.Document) int {
	if w == nil {
		return 0
	}
	return 4 * len(d.Body)
}

// appendBody appends a document with its companions. w may be nil.
func (w *companionWriter) appendBody(dst, body []byte) []byte {
	copied := 0
	if w != nil {
		w.paths.Members(body, func(i int, value []byte, end int) {
			dst, copied = append(dst, body[copied:end]...), end
			open := append(dst, w.starts[i]...)
			if all := w.list[i].elements(open, value); len(all) > len(open) {
				dst = append(all[:len(all)-1], ']', companionEnd)
			}
		})
	}
	return append(dst, body[copied:]...)
}

// withoutCompanions returns a document without its companions. It may change source.
func withoutCompanions(source []byte) []byte {
	kept, rest, found := bytes.Cut(source, []byte(companionStart))
	for found {
		var next []byte
		_, rest, _ = bytes.Cut(rest, []byte{companionEnd})
		next, rest, found = bytes.Cut(rest, []byte(companionStart))
		kept = append(kept, next...)
	}
	return kept
}
