package search

import (
	"bytes"
	"encoding/json"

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
	own := properties{"id": object{
		"type": "keyword", "index": false, "doc_values": false, "fields": object{view.Hash(): object{"type": "keyword"}},
	}}
	s.idField, s.index.properties[idObject] = idMember+"."+view.Hash(), object{"properties": own}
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
