package search

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/views"
)

// Elasticsearch does not sort by _id. So each document of a prepared view (see views.View.Prepared), or of one with a
// text section or with keys, has its id in a last member, which reads remove.
// No field of a view has that name, because it has a dot. _source.excludes cannot remove
// the member: Elasticsearch would then encode the document again, and round its numbers.
const (
	idObject = "_lanternist"
	idMember = idObject + ".id"
	// memberEnd ends the members with terms and with keys.
	memberEnd = `"format":1}`
)

// defined returns the store of a compiled view. Its caller registers it with known.
func defined(c *Client, view *views.View) *Store {
	s := newStore(c, view.Name(), view.Fields(), view.Search())
	s.binding, s.outdated = view.Binding(), view.Outdated()
	s.addMembers(view)
	s.addCompanions(view)
	return s
}

// addMembers gives the store's indices the members with id, terms and keys that its view needs.
func (s *Store) addMembers(view *views.View) {
	text := view.Text()
	if s.keys = newKeysWriter(s.fields); !view.Prepared() && text == nil && s.keys == nil {
		return
	}
	own := properties{"id": idMapping(view.Hash())}
	s.storesIDs, s.index.properties[idObject] = true, object{"properties": own}
	if view.Prepared() {
		s.ruled = view
	}
	if text != nil {
		s.terms, s.fields.Text, s.fields.Embedding = newTermsWriter(view, text), text, view.Embedding()
		own["search"] = s.terms.mapping()
	}
	if s.keys != nil {
		own["keys"] = s.keys.mapping()
		s.index.allowFields()
	}
	if view.Embedding() != nil {
		s.index.settings[sourceVectorsSetting] = false
	}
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

// withMembers adds the keys, the terms and the id to the document that is the last line of a bulk request.
func (w *write) withMembers(request []byte, d *views.Document) []byte {
	open, ok := bytes.CutSuffix(request, []byte("}\n"))
	if !ok {
		return request // it is no object, and Elasticsearch refuses it
	}
	if !bytes.HasSuffix(open, []byte("{")) {
		open = append(open, ',')
	}
	if w.keys != nil {
		open = w.keys.appendMember(open, d, w.ranks)
	}
	if w.terms != nil {
		open = w.terms.appendMember(open, d)
	}
	return append(appendIDMember(open, d.ID), '\n')
}

// asComposed returns a document without its companions and the members of withMembers. It may change source. It also
// finds them by their names, because an ingest pipeline changes the order of members and removes white space.
func (w *companionWriter) asComposed(source json.RawMessage) json.RawMessage {
	paths := []string{idMember, keysMember, termsMember}
	if w != nil {
		paths = append(paths, w.fields...)
	}
	return withoutPaths(withoutCompanions(source), "", paths)
}

// withoutPaths returns valid JSON without the members at some paths. prefix is the value's own path, with a dot.
func withoutPaths(value []byte, prefix string, paths []string) []byte {
	isBelow := func(path string) bool { return strings.HasPrefix(path, prefix) }
	s := jsonscan.New(value)
	open := s.Peek()
	if open != '{' && open != '[' || !slices.ContainsFunc(paths, isBelow) || !bytes.Contains(value, []byte(`"`+idObject)) {
		return value
	}
	kept, end := append(make([]byte, 0, len(value)), open), bytes.IndexByte(value, open)+1
	for s.Enter(); s.More(); {
		inner := prefix
		if open == '{' {
			inner += string(jsonscan.Unquote(s.Name())) + "."
		}
		member := s.Value()
		lead := value[end : cap(value)-cap(member)] // the comma and the name
		if end += len(lead) + len(member); len(kept) == 1 {
			lead = bytes.TrimPrefix(lead, []byte(","))
		}
		if !slices.Contains(paths, strings.TrimSuffix(inner, ".")) {
			kept = append(append(kept, lead...), withoutPaths(member, inner, paths)...)
		}
	}
	return append(kept, value[end:]...)
}
