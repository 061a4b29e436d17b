package search

import (
	"iter"
	"strings"
	"sync"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/embedding"
	"github.com/lanternist/lanternist/views/words"
)

// Each document of a view with a text section has its terms and its vector in a member before the id, which reads also
// remove. The member ends with the number of its format.
const (
	termsMember = idObject + ".search"
	termsStart  = `"` + termsMember + `":`

	termsField     = termsMember + ".terms"     // each value of each field, as often as the field weighs
	spellingsField = termsMember + ".spellings" // with their marks
	perFieldField  = termsMember + ".fields"    // all tokens with words.FieldMark
	vectorField    = termsMember + ".vector"
	stateField     = termsMember + ".state" // of the vector; missing if the document needs none
)

// firstLetters makes the server store the first one and two letters of spellings. Its lengths include their mark.
// The server rewrites prefix queries to use these terms, so queries are the same for an index without them.
var firstLetters = object{"min_chars": 2, "max_chars": 3}

// Values of stateField.
const (
	statePending = "pending"
	statePresent = "present"
)

// termsWriter adds the member to documents. It is safe for concurrent use.
type termsWriter struct {
	settings  *words.Settings
	embedding *embedding.Settings // may be nil
	readers   sync.Pool
}

func newTermsWriter(view *views.View, settings *words.Settings) *termsWriter {
	w := &termsWriter{settings: settings, embedding: view.Embedding()}
	w.readers.New = func() any { return &termsReader{Reader: words.NewReader(w.settings), seen: map[*words.Forms]bool{}} }
	return w
}

// termsReader is the state of one call of appendMember.
type termsReader struct {
	*words.Reader
	seen map[*words.Forms]bool
	text []byte
}

// mapping returns the mapping of the member. The analyzer whitespace is part of every server.
func (w *termsWriter) mapping() object {
	props := properties{
		"terms":     object{"type": "text", "analyzer": "whitespace", "similarity": "BM25"},
		"spellings": object{"type": "text", "analyzer": "whitespace", "norms": false, "index_options": "docs", "index_prefixes": firstLetters},
		"format":    object{"type": "byte", "index": false, "doc_values": false},
		"fields":    object{"type": "text", "analyzer": "whitespace", "norms": false},
	}
	if w.embedding != nil {
		props["state"] = object{"type": "keyword"}
		props["vector"] = object{ // not quantized, because that would depend on other documents
			"type": "dense_vector", "dims": w.embedding.Dimensions, "index": true, "similarity": ownCosine,
			"index_options": object{"type": "hnsw", "m": 16, "ef_construction": 100},
		}
	}
	return object{"properties": props}
}

// size estimates the bytes that the member adds to a document. w may be nil.
func (w *termsWriter) size(d *views.Document) int {
	if w == nil {
		return 0
	}
	return 4*len(d.Body) + 12*len(d.Vector.Values)
}

// appendMember appends the member of a document, and a comma.
func (w *termsWriter) appendMember(dst []byte, d *views.Document) []byte {
	r, _ := w.readers.Get().(*termsReader)
	defer w.readers.Put(r)
	values := r.Read(d.Body)
	dst = append(dst, termsStart+`{"terms":[`...)
	for _, v := range values {
		r.join("", v, func(f *words.Forms) string { return f.Term })
		for range w.settings.Fields[v.Field].Weight {
			dst = r.appendElement(dst)
		}
	}
	dst = row.AppendJSONString(append(dst, `],"spellings":`...), r.spellings(values))
	dst = append(dst, `,"fields":[`...)
	for _, v := range values {
		r.join(words.FieldMark(v.Field), v, func(f *words.Forms) string { return f.Term })
		dst = r.appendElement(dst)
		r.join(words.FieldMark(v.Field), v, func(f *words.Forms) string { return f.Spelled })
		dst = r.appendElement(dst)
	}
	dst = r.appendTokens(r.appendTokens(dst, w.settings.NameTokens(values)), w.settings.PartTokens(values))
	dst = append(dst, ']')
	switch {
	case w.embedding == nil:
	case d.Vector.Values != nil:
		dst = embedding.AppendValues(append(dst, `,"state":"`+statePresent+`","vector":`...), d.Vector.Values)
	case d.Vector.Pending:
		dst = append(dst, `,"state":"`+statePending+`"`...)
	}
	return append(dst, ","+memberEnd+","...)
}

// spellings returns the distinct spellings with their marks. The fields with higher weights come first in values.
func (r *termsReader) spellings(values []words.Value) []byte {
	r.text = r.text[:0]
	for _, v := range values {
		for _, forms := range v.Words {
			if r.seen[forms] {
				continue
			}
			r.seen[forms] = true
			r.text = append(append(r.text, forms.Spelled...), ' ')
		}
	}
	clear(r.seen)
	return r.text
}

// join sets the text to one form of each word.
func (r *termsReader) join(mark string, v words.Value, form func(*words.Forms) string) {
	r.text = r.text[:0]
	for _, forms := range v.Words {
		r.text = append(append(append(r.text, mark...), form(forms)...), ' ')
	}
}

// appendTokens appends the tokens of each field to an open JSON array.
func (r *termsReader) appendTokens(dst []byte, byField iter.Seq2[int, []string]) []byte {
	for field, tokens := range byField {
		mark := words.FieldMark(field)
		r.text = append(append(r.text[:0], mark...), strings.Join(tokens, " "+mark)...)
		dst = r.appendElement(dst)
	}
	return dst
}

// appendElement appends the text to an open JSON array.
func (r *termsReader) appendElement(dst []byte) []byte {
	if dst[len(dst)-1] != '[' {
		dst = append(dst, ',')
	}
	return row.AppendJSONString(dst, r.text)
}

// similarity marks the mapping of vectorField for the translation to OpenSearch.
type similarity string

const ownCosine similarity = "cosine"

// Newer servers take vectors out of the source unless these settings are false. They would encode the document again,
// and round its numbers.
const (
	sourceVectorsSetting           = "index.mapping.exclude_source_vectors"
	sourceVectorsSettingOpenSearch = "index.knn.derived_source.enabled"
)
