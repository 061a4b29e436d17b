package search

import (
	"bytes"
	"encoding/json"
	"maps"

	"github.com/lanternist/lanternist/views"
)

// Elasticsearch does not sort by _id. So each document of a prepared view (see views.View.Prepared), or of one with a
// text section, has its id in a last member, which reads remove.
// No field of a view has that name, because it has a dot. _source.excludes cannot remove
// the member: Elasticsearch would then encode the document again, and round its numbers.
const (
	idObject = "_lanternist"
	idMember = idObject + ".id"
)

// defined returns the store of a compiled view. Its caller registers it with known.
func defined(c *Client, view *views.View) *Store {
	s := newStore(c, view.Name(), view.Fields(), view.Search())
	if !view.Prepared() && view.Text() == nil {
		return s
	}
	own := properties{"id": idMapping(view.Hash())}
	s.storesIDs, s.index.properties[idObject] = true, object{"properties": own}
	if view.Prepared() {
		s.ruled = view
	}
	if view.Text() != nil {
		s.terms, s.fields.Text, s.fields.Embedding = newTermsWriter(view), view.Text(), view.Embedding()
		own["search"] = s.terms.mapping()
	}
	if view.Embedding() != nil {
		s.index.settings[sourceVectorsSetting] = false
	}
	return s
}

// idField returns the field that orders documents by their ids. Its name has the hash of the definition, or of one that
// it continues. So an index of another definition refuses the sort, also if another process has just promoted it.
func (s *Store) idField() string { return idMember + "." + s.origin() }

func idMapping(origin string) object {
	return object{"type": "keyword", "index": false, "doc_values": false, "fields": object{origin: object{"type": "keyword"}}}
}

// indexFor returns the definition of the store's indices with a given hash in the name of idField.
func (s *Store) indexFor(origin string) indexDefinition {
	index := s.index
	if s.storesIDs {
		own := maps.Clone(index.properties[idObject].(object)["properties"].(properties))
		own["id"], index.properties = idMapping(origin), maps.Clone(index.properties)
		index.properties[idObject] = object{"properties": own}
	}
	return index
}

// appendIDMember appends the member with the id, and the end of the document.
func appendIDMember(dst []byte, id string) []byte {
	return append(appendID(append(dst, `"`+idMember+`":`...), id), '}')
}

// withMembers adds the id, and the terms unless text is nil, to the document that is the last line of a bulk request.
func withMembers(request []byte, d *views.Document, text *termsWriter) []byte {
	open, ok := bytes.CutSuffix(request, []byte("}\n"))
	if !ok {
		return request // it is no object, and Elasticsearch refuses it
	}
	if !bytes.HasSuffix(open, []byte("{")) {
		open = append(open, ',')
	}
	if text != nil {
		open = text.appendMember(open, d)
	}
	return append(appendIDMember(open, d.ID), '\n')
}

// asComposed returns a document without the members that withMembers has added. It may change source.
func asComposed(source json.RawMessage, id string) json.RawMessage {
	var member [128]byte
	open, ok := bytes.CutSuffix(source, appendIDMember(member[:0], id))
	if !ok {
		return source
	}
	if rest, ok := bytes.CutSuffix(open, []byte(",")); ok || string(open) == "{" {
		return withoutTerms(append(rest, '}'))
	}
	return source
}
