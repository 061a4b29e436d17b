package query

import (
	"cmp"

	"github.com/lanternist/lanternist/event"
)

// Document is a document as a sink holds it.
type Document struct {
	ID      string
	Body    []byte       // JSON
	Version event.Offset // the offset that the document, or its deletion, was written with
	// Definition is the hash of the definition that the document was composed by. It is "" in a Page.
	Definition string
}

// Page is some of the documents of a lookup.
type Page struct {
	Documents []Document // ordered by id, as text
	Missing   []string   // ids that belong here but whose documents have expired, in order
	Next      string     // where the next page begins; "" on the last page
}

// EndAt makes the next page begin after an id. The empty id cannot be Next, so a text stands for it that sorts before
// all other ids.
func (p *Page) EndAt(id string) { p.Next = cmp.Or(id, "\x00") }

// PageBytes bounds the documents of a page, in bytes; a page has at least one.
const PageBytes = 4 << 20
