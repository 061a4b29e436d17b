package reads

import (
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/internal/row"
)

// WriteJSON writes the body of an answer. It writes the usual page of a lookup without encoding/json, which would
// spend a sixth of the request's time on validating the documents.
func WriteJSON(w io.Writer, body any) error {
	page, ok := body.(lookupBody)
	if !ok || page.DeadLetters != 0 || len(page.Notes) > 0 || slices.ContainsFunc(page.Documents, isUnusual) {
		return huma.DefaultJSONFormat.Marshal(w, body)
	}
	const frame = 64 // bytes around a document or the list
	size := frame + len(page.Cursor)
	for _, d := range page.Documents {
		size += frame + len(d.ID) + len(d.Document)
	}
	text := append(make([]byte, 0, size), `{"documents":[`...)
	for i, d := range page.Documents {
		if i > 0 {
			text = append(text, ',')
		}
		text = row.AppendJSONString(append(text, `{"id":`...), []byte(d.ID))
		text = strconv.AppendUint(append(text, `,"version":`...), uint64(d.Version), 10)
		text = append(jsonscan.AppendCompact(append(text, `,"document":`...), d.Document), '}')
	}
	if text = append(text, ']'); page.Cursor != "" {
		text = row.AppendJSONString(append(text, `,"cursor":`...), []byte(page.Cursor))
	}
	_, err := w.Write(append(text, "}\n"...))
	return err
}

// isUnusual reports whether an entry has more members than WriteJSON writes, or an id that it would escape differently.
func isUnusual(d DocumentEntry) bool {
	return d.Outdated || strings.ContainsAny(d.ID, "\b\f\u2028\u2029\ufffd")
}
