package search

import (
	"bytes"
	"encoding/json"

	"github.com/lanternist/lanternist/views"
)

// Elasticsearch does not sort by _id. So each document of a prepared view (see views.View.Prepared) has its id in a last
// member, which reads remove. No field of a view has that name, because it has a dot. _source.excludes cannot remove
// the member: Elasticsearch would then encode the document again, and round its numbers.
const (
	idObject = "_lanternist"
	idMember = idObject + ".id"
)

// defined returns the store of a compiled view. Its caller registers it with known.
func defined(c *Client, view *views.View) *Store {
	s := newStore(c, view.Name(), view.Fields(), view.Search())
	if view.Prepared() {
		s.ruled = view
		s.index.properties[idObject] = object{"properties": properties{"id": object{
			"type": "keyword", "index": false, "doc_values": false, "fields": object{view.Hash(): object{"type": "keyword"}},
		}}}
	}
	return s
}

// idField returns the field that orders documents by their ids. Its name has the hash of the definition. So an index of
// another definition refuses the sort, also if another process has just promoted it.
func (s *Store) idField() string { return idMember + "." + s.ruled.Hash() }

// appendIDMember appends the member with the id, and the end of the document.
func appendIDMember(dst []byte, id string) []byte {
	return append(appendID(append(dst, `"`+idMember+`":`...), id), '}')
}

// withID adds the id to the document that is the last line of a bulk request.
func withID(request []byte, id string) []byte {
	open, ok := bytes.CutSuffix(request, []byte("}\n"))
	if !ok {
		return request // it is no object, and Elasticsearch refuses it
	}
	if !bytes.HasSuffix(open, []byte("{")) {
		open = append(open, ',')
	}
	return append(appendIDMember(open, id), '\n')
}

// withoutID returns a document as it was composed. It may change source.
func withoutID(source json.RawMessage, id string) json.RawMessage {
	var member [128]byte
	open, ok := bytes.CutSuffix(source, appendIDMember(member[:0], id))
	if !ok {
		return source
	}
	if rest, ok := bytes.CutSuffix(open, []byte(",")); ok || string(open) == "{" {
		return append(rest, '}')
	}
	return source
}
