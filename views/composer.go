package views

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// DefaultMaxDocument is the default limit for the size of a document, in bytes. It is a little less than Elasticsearch
// accepts in one request by default.
const DefaultMaxDocument = 96 << 20

// keepMemory is the largest size, in bytes, of the memory for bodies that is kept for reuse. The memory for one
// document's rows has the same limit.
const keepMemory = 8 << 20

// ErrIncomplete is wrapped by the error of Compose if the mirror does not know a value yet. This happens only while a
// table is being loaded, when no view may be composed from it.
var ErrIncomplete = errors.New("value is not known in the mirror yet")

// settings is the part of a Composer that its inner composer shares.
type settings struct {
	ctx      context.Context
	view     *View
	max      int
	spare    int // extra bytes for rows, beyond what max allows
	snapshot *mirror.Snapshot
	reads    *Reads   // where to note what is read; or nil
	preview  *Preview // reads the rows of joins in place of the mirror's indexes; or nil
	find     Finder   // reads all rows in place of the snapshot; or nil
	scans    bool     // summaries are neither used nor requested
	cheap    bool     // expressions fail beyond cheapCostLimit

	onRead func() error // if set, is called for each row of a join that is read; its error ends the read
}

// Composer composes documents of one view. It reuses its memory and is not safe for concurrent use.
type Composer struct {
	settings
	failure error     // an error of the mirror that occurred inside an expression
	inner   *Composer // see scratch

	bodies  []byte // of the documents since Reset, one after the other
	lookups []string

	// Memory for one document. It is only appended to, so its slices stay valid when it grows.
	arena     []byte      // texts of the rows' values
	values    []row.Value // of the instances, by slot
	instances []instance
	joins     []joined
	wanted    [][]byte // encoded values of a link table's rows
	text      []byte
	seek      []byte
	linkSeek  []byte

	// State of the read in progress, for onRow. A composer has at most one.
	current  gathering
	reading  *object
	linkDown *access // set while a link table is read: onLink collects the values for it
	visit    func(key []byte, rec mirror.Record) error
	start    int // of the document under way, in bodies
}

// Composer returns a new composer for the view, with DefaultMaxDocument as its limit.
func (v *View) Composer() *Composer {
	c := &Composer{ctx: context.Background(), view: v, max: DefaultMaxDocument}
	c.visit = c.onRow
	return c
}

// Limit sets the maximum size of a document, in bytes. Beyond it, Compose returns ErrTooLarge. The rows that a document
// is made of may have about twice as many bytes.
func (c *Composer) Limit(bytes int) { c.max = bytes }

// SetContext makes expressions and reads of joins stop when ctx ends. The error of Compose then wraps that of ctx, and
// not ErrEvaluate.
func (c *Composer) SetContext(ctx context.Context) { c.ctx = ctx }

// Reset invalidates all documents composed so far, and reuses their memory.
func (c *Composer) Reset() {
	if cap(c.bodies) > keepMemory {
		c.bodies = nil
	}
	c.bodies = c.bodies[:0]
	clear(c.lookups)
	c.lookups = c.lookups[:0]
}

// Compose returns the document of a root row as of the snapshot. If the root row does not exist or the view's where
// excludes it, the document has no Body. An error that wraps ErrEvaluate or ErrTooLarge concerns only this document,
// and is permanent until its rows change. The Document then still has its Key and ID. Any other error is from the
// mirror or the context.
func (c *Composer) Compose(s *mirror.Snapshot, rootKey []byte) (Document, error) {
	rec, found, err := c.view.roots.get(s, rootKey)
	if err != nil {
		return c.newDocument(rootKey), err
	}
	if !found {
		rec.Row = nil
	}
	return c.ComposeRow(s, rootKey, rec)
}

// newDocument returns the document of a key. Without a body, it means that the document does not exist.
func (c *Composer) newDocument(rootKey []byte) Document {
	return Document{Key: c.keep(rootKey), ID: c.view.ID(rootKey), Lookups: c.keepStrings(len(c.view.lookups))}
}

// compose composes a document from its root row, which must stay valid until compose returns.
func (c *Composer) compose(doc Document, rec mirror.Record) (Document, error) {
	in, err := c.newInstance(c.view.root, rec, true)
	if err != nil {
		return doc, fmt.Errorf("view %s, document %s: %w", c.view.name, doc.ID, err)
	}
	from := len(c.bodies)
	kept, err := c.document(in, &doc)
	if err != nil || !kept {
		c.bodies = c.bodies[:from]
		doc.Body = nil
		clear(doc.Lookups)
	}
	if err != nil {
		return doc, fmt.Errorf("view %s, document %s: %w", c.view.name, doc.ID, err)
	}
	return doc, nil
}

// document writes body and lookups. It returns false if the view's filter excludes the document.
func (c *Composer) document(in *instance, doc *Document) (bool, error) {
	if g := c.view.group; g != nil {
		if ok, err := g.hasRows(in); err != nil || !ok {
			return false, err
		}
	}
	if c.view.where != nil {
		ok, err := c.view.where.holds(in)
		if err != nil || !ok {
			return false, err
		}
	}
	from := len(c.bodies)
	c.start = from
	body, err := in.appendObject(c.bodies)
	if err == nil {
		err = c.checkSize(len(body))
	}
	if err != nil {
		return false, err
	}
	c.bodies = body
	doc.Body = body[from:len(body):len(body)]
	for i := range c.view.lookups {
		if doc.Lookups[i], err = c.view.lookups[i].value(in); err != nil {
			return false, err
		}
	}
	return true, nil
}

func (c *Composer) begin(s *mirror.Snapshot) {
	c.snapshot = s
	c.ready()
}

// ready makes room for one document.
func (c *Composer) ready() {
	c.failure = nil
	if cap(c.arena) > keepMemory || cap(c.instances)*instanceBytes > keepMemory {
		*c = Composer{settings: c.settings, bodies: c.bodies, lookups: c.lookups}
		c.visit = c.onRow
	}
	c.arena, c.values, c.wanted = c.arena[:0], c.values[:0], c.wanted[:0]
	c.instances, c.joins = c.instances[:0], c.joins[:0]
}

func (c *Composer) end() {
	for ; c != nil; c = c.inner {
		c.snapshot = nil
	}
}

// scratch returns an empty composer for one row, which is valid until the next call. The joins of that row can be read
// while c has a read in progress, and they take none of the memory of c.
func (c *Composer) scratch() *Composer {
	if c.inner == nil {
		c.inner = c.view.Composer()
	}
	c.inner.settings = c.settings
	c.inner.ready()
	return c.inner
}

// keep copies a key into the memory of the documents.
func (c *Composer) keep(b []byte) []byte {
	from := len(c.bodies)
	c.bodies = append(c.bodies, b...)
	return c.bodies[from:len(c.bodies):len(c.bodies)]
}

func (c *Composer) keepStrings(n int) []string {
	if n == 0 {
		return nil
	}
	from := len(c.lookups)
	for range n {
		c.lookups = append(c.lookups, "")
	}
	return c.lookups[from : from+n : from+n]
}

// checkSize checks the size of the current document. length is the length of bodies, including that document.
func (c *Composer) checkSize(length int) error {
	if length-c.start > c.max {
		return fmt.Errorf("%w: more than %d bytes", ErrTooLarge, c.max)
	}
	return nil
}

// newJoined returns unused memory for the joins of an instance.
func (c *Composer) newJoined(n int) []joined {
	from := len(c.joins)
	for range n {
		c.joins = append(c.joins, joined{})
	}
	return c.joins[from : from+n : from+n]
}

// newInstance returns an instance with the used columns of a record. It copies their texts, unless stays is true, which
// means that the record stays valid until the document is composed.
func (c *Composer) newInstance(o *object, rec mirror.Record, stays bool) (*instance, error) {
	if err := o.checkTypes(rec.Schema); err != nil {
		return nil, err
	}
	from := len(c.values)
	c.values = o.appendSlots(c.values, rec.Row, rec.Schema)
	values := c.values[from:len(c.values):len(c.values)]
	if err := c.checkFold(o, values); err != nil {
		return nil, err
	}
	for i := range values {
		switch {
		case values[i].Kind == row.Unchanged && o.slots[i].column.Switches > 0:
			return nil, notStored(o.slots[i].name, o.schema)
		case values[i].Kind == row.Unchanged:
			return nil, fmt.Errorf("%w: column %s of %s", ErrIncomplete, o.slots[i].name, o.schema.QualifiedName())
		case values[i].Kind == row.Text && !stays:
			at := len(c.arena)
			c.arena = append(c.arena, values[i].Text...)
			values[i].Text = c.arena[at:len(c.arena):len(c.arena)]
		}
	}
	if c.rowBytes() > c.maxRowBytes() {
		return nil, c.tooManyRows()
	}
	c.instances = append(c.instances, instance{object: o, values: values, composer: c})
	return &c.instances[len(c.instances)-1], nil
}

// rowBytes returns the approximate size of the rows that the composer holds.
func (c *Composer) rowBytes() int {
	return len(c.arena) + len(c.values)*valueBytes + len(c.instances)*instanceBytes
}

func (c *Composer) maxRowBytes() int { return 2*c.max + minRows + c.spare }

func (c *Composer) tooManyRows() error {
	return fmt.Errorf("%w: its rows have more than %d bytes", ErrTooLarge, c.maxRowBytes())
}

// minRows is the number of bytes that the rows of a document may always use, regardless of its limit.
const minRows = 64 << 10

// spareRows is extra memory for the rows of a document with a low limit. A row uses far more memory than its JSON.
const spareRows = 20 << 20

// instanceBytes and valueBytes are the approximate sizes, in bytes, of an instance and of each of its values, without
// the texts.
const (
	instanceBytes = 96
	valueBytes    = 32
)
