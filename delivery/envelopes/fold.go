package envelopes

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas/contracts"
)

// FoldNamespace is the schema that tables of folds are in, as views name them: folds.orders.
const FoldNamespace = "folds"

// Fold makes one row of each stream of a category: it applies the stream's events to the row, one after the other.
// docs/events/folds.md describes how a fold is written. Once compiled it is immutable and safe for concurrent use.
//
// A row follows from the events alone. It is also a snapshot of its stream: the row after event n and event n+1 give
// the row after event n+1.
type Fold struct {
	// Name is that of the table, in FoldNamespace.
	Name string
	// Category is what stands before the first '-' of the streams' names.
	Category string

	file      string
	line      int
	columns   []row.Column // those that are declared
	cases     map[string]*foldCase
	next      func(map[string]string, *StoredEvent) (map[string]string, error) // in place of cases, see FoldFunc
	revision  string                                                           // of next
	contracts *contracts.Registry
	schema    *row.Schema
	hash      string
}

// foldCase is what becomes of a row by events of one type.
type foldCase struct {
	line    int
	version int  // that the data is wanted in; 0: as it was written
	delete  bool // the row goes
	set     []*assignment
}

// assignment gives a column a new value.
type assignment struct {
	expression
	column  string
	at      int // in the schema
	program *program
	path    []string // of an expression that only names a value of the data: it is copied to the last digit
}

// The columns that every fold has, in their places: before and after those that are declared.
var (
	foldHead = []row.Column{{Name: "stream", Type: textType, NotNull: true}, {Name: "id", Type: textType, NotNull: true}, {Name: "version", Type: foldTypes["bigint"], NotNull: true}}
	foldTail = []row.Column{{Name: "updated_at", Type: foldTypes["timestamptz"]}, {Name: "error", Type: textType}}
)

const foldVersion = 2 // place of the column version

// String names the fold in messages: "fold orders (folds/orders.yaml:1)".
func (f *Fold) String() string {
	if f.next != nil {
		return "fold " + f.Name + " (in Go)"
	}
	return "fold " + f.Name + " (" + place(f.file, f.line) + ")"
}

// Schema returns the definition of the fold's table: not registered, and without an OID.
func (f *Fold) Schema() *row.Schema { return f.schema }

// Hash returns a hash that changes whenever the rows may: with the definition, and with the
// contracts that events are cast by.
func (f *Fold) Hash() string { return f.hash }

// newFoldSchema returns the table of a fold with the declared columns.
func newFoldSchema(name string, declared []row.Column) *row.Schema {
	return &row.Schema{Namespace: FoldNamespace, Name: name, Columns: slices.Concat(foldHead, declared, foldTail), Key: []int{0}, Identity: 'd'}
}

// sum returns the Hash of a fold.
func (f *Fold) sum() string {
	h := sha256.New()
	fmt.Fprintf(h, "1 %q %q\n", f.Name, f.Category)
	for i := range f.schema.Columns {
		c := &f.schema.Columns[i]
		fmt.Fprintf(h, "%q %d %d\n", c.Name, c.Type.OID, c.Type.Mod)
	}
	for _, typ := range slices.Sorted(maps.Keys(f.cases)) {
		c := f.cases[typ]
		fmt.Fprintf(h, "%q %d %t\n", typ, c.version, c.delete)
		for _, a := range c.set {
			fmt.Fprintf(h, "%q %q\n", a.column, a.text)
		}
		if c.version != 0 {
			if t, err := f.contracts.Type(typ); err == nil {
				fmt.Fprintf(h, "%x\n", t.Sum())
			}
		}
	}
	if f.next != nil {
		fmt.Fprintf(h, "revision %q\n", f.revision)
	}
	return hex.EncodeToString(h.Sum(nil))
}
