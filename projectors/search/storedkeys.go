package search

import (
	"fmt"
	"strings"
	"sync"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/internal/sqlvalue"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// Each document has the keys of package sqlvalue in a member before its terms and its
// id, which reads also remove. The keys of an enum are its ranks; see ranks.go. The member ends with the number of its format.
const (
	keysMember = idObject + ".keys"
	keysStart  = `"` + keysMember + `":`
)

// keyField returns the field of the index that has the keys of a field.
func keyField(f *query.Field) string { return keysMember + "." + sqlvalue.Digest(f.SQL.Path) }

// markCompared sets Field.Rounded, and Field.SQL also of the keyword beside a text.
func markCompared(index *query.Index, fields []views.Field) {
	for i := range fields {
		if f := index.Fields[fields[i].Path]; f != nil && f.Exact != "" && fields[i].SQL != nil {
			f.SQL, index.Fields[f.Exact].SQL = fields[i].SQL, fields[i].SQL
		}
		if f := index.Fields[fields[i].Path]; f != nil {
			f.Rounded = fields[i].Rounded
		}
		markCompared(index, fields[i].Children)
	}
}

// keysWriter adds the member to documents. It is safe for concurrent use.
type keysWriter struct {
	paths     *jsonscan.Paths
	names     []string // in the member, by path
	comparers []*sqlvalue.Comparer
	lists     sync.Pool // of *[][]byte: the keys of one document by path, each in quotes and followed by a comma
}

// newKeysWriter returns nil if no field has keys.
func newKeysWriter(fields *query.Catalog) *keysWriter {
	w := &keysWriter{}
	var paths []string
	for _, path := range fields.Paths {
		spec := fields.Fields[path].SQL
		if spec == nil || spec.Path != path {
			continue
		}
		if c := spec.Comparer(); c.HasKeys() || c.IsEnum() {
			paths, w.names, w.comparers = append(paths, path), append(w.names, sqlvalue.Digest(path)), append(w.comparers, c)
		}
	}
	if len(paths) == 0 {
		return nil
	}
	w.paths = jsonscan.NewPaths(paths)
	w.lists.New = func() any { return new(make([][]byte, len(paths))) }
	return w
}

// mapping returns the mapping of the member. It names the rules of each field, so that an index with other keys does
// not fit.
func (w *keysWriter) mapping() object {
	props := properties{"format": object{"type": "byte", "index": false, "doc_values": false}}
	for i, name := range w.names {
		props[name] = object{"type": "keyword", "meta": object{"rules": sqlvalue.Digest(w.comparers[i].Rules())}}
	}
	return object{"properties": props}
}

// size estimates the bytes that the member adds to a document. w may be nil.
func (w *keysWriter) size(d *views.Document) int {
	if w == nil {
		return 0
	}
	return len(d.Body) + min(8*len(d.Body), len(w.names)*sqlvalue.KeyBytesMax)
}

// appendMember appends the member of a document, and a comma.
func (w *keysWriter) appendMember(dst []byte, d *views.Document, enums ranks) []byte {
	kept, _ := w.lists.Get().(*[][]byte)
	defer w.lists.Put(kept)
	lists := *kept
	w.paths.Each(d.Body, func(i int, value []byte) {
		list := append(lists[i], '"')
		if c := w.comparers[i]; c.IsEnum() {
			list = append(list, enums.of(w.names[i], jsonscan.Text(value))...)
		} else {
			list = c.AppendKey(list, jsonscan.Text(value))
		}
		lists[i] = append(list, `",`...)
	})
	dst = append(dst, keysStart+"{"...)
	for i, list := range lists {
		if len(list) > 0 {
			dst = append(append(append(dst, '"'), w.names[i]...), `":[`...)
			dst, lists[i] = append(append(dst, list[:len(list)-1]...), "],"...), list[:0]
		}
	}
	return append(dst, memberEnd+","...)
}

// orderings identifies the orders that the sort values of a cursor belong to. It is "" if they are those of the engine.
func (p *plan) orderings() string {
	var all strings.Builder
	for _, s := range p.Sorts {
		all.WriteString(s.Ordering)
	}
	for _, f := range query.PlannedLeaves(p.Filters...) {
		if f.Keys != nil && f.On.SQL.Strcoll { // another version of the C library gives other keys
			all.WriteString(f.Keys.Ordering())
		}
	}
	return all.String()
}

var errOtherOrder = fmt.Errorf("%w: the order of a sort field has changed", query.ErrCursorExpired)
