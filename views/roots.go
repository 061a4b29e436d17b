package views

import (
	"fmt"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// roots are the sources of a view's documents: the rows of a table, the groups of its rows, or the roots of the
// branches of a union. Each has an encoded key and a record, from which its document is composed. Implementations are
// safe for concurrent use.
type roots interface {
	// scan visits every root once, as mirror.Snapshot.Scan does. It returns nil if visit returns mirror.ErrStop.
	scan(s *mirror.Snapshot, visit func(key []byte, rec mirror.Record) error) error
	// get returns the record to compose a document from. It reports false if it knows that the root does not exist.
	get(s *mirror.Snapshot, key []byte) (mirror.Record, bool, error)
	// exists reports whether scan would visit the key.
	exists(s *mirror.Snapshot, key []byte) (bool, error)
	// estimate returns about how many roots there are.
	estimate(s *mirror.Snapshot) (int64, error)
	// id returns the document id of a key.
	id(key []byte) string
	// key is the inverse of id.
	key(id string) ([]byte, error)
	// stored returns the key with each value spelled as an equal root spells it; see View.StoredID.
	stored(key []byte) []byte
	// tables returns the tables whose changes can add or remove roots, each once. There is at least one.
	tables() []*row.Schema
}

// Keys visits the encoded key of everything that can have a document in the snapshot: each row of the root table, each
// group, or those of each branch. Composer.ComposeRow accepts the key and the record. Both are valid only during the
// call. If visit returns mirror.ErrStop, Keys stops and returns nil.
func (v *View) Keys(s *mirror.Snapshot, visit func(key []byte, rec mirror.Record) error) error {
	return v.roots.scan(s, visit)
}

// Keys is View.Keys for the snapshot of the preview, which may lack the index of groups.
func (p *Preview) Keys(visit func(key []byte, rec mirror.Record) error) error {
	v := p.composer.view
	if v.group != nil {
		return v.group.previewKeys(p, visit)
	}
	return v.Keys(p.snapshot, visit)
}

// Exists reports whether Keys would visit the key. The view's where may still exclude its document.
func (v *View) Exists(s *mirror.Snapshot, key []byte) (bool, error) { return v.roots.exists(s, key) }

// Estimate returns about how many keys Keys would visit.
func (v *View) Estimate(s *mirror.Snapshot) (int64, error) { return v.roots.estimate(s) }

// Roots returns the tables that the view names with from, each once. Only a union has more than one.
func (v *View) Roots() []*row.Schema { return v.roots.tables() }

// IsRoot reports whether a change of the table can add or remove a key.
func (v *View) IsRoot(oid uint32) bool { return v.rootOIDs[oid] }

// Root returns the definition of the root table that the view was compiled against. For a view of groups it returns the
// grouped table, and for a union the table of the first branch. Use Keys, Exists and Estimate to find documents.
func (v *View) Root() *row.Schema { return v.roots.tables()[0] }

// ByKey reports whether the id of a document is the primary key of a row of Root. It is false for unions and groups.
func (v *View) ByKey() bool {
	_, ok := v.roots.(*tableRoots)
	return ok
}

// ID returns the document id for an encoded root key: the text of the key column, or, when there are several, their
// texts joined with ":", in which ":" and "%" are percent-escaped. In a union, the name of the branch and ":" come first.
func (v *View) ID(rootKey []byte) string { return v.roots.id(rootKey) }

// Key returns the encoded root key of a document id; the inverse of ID.
func (v *View) Key(id string) ([]byte, error) { return v.roots.key(id) }

// setRoots sets the roots of the view's documents.
func (v *View) setRoots(r roots) {
	v.roots, v.rootOIDs = r, map[uint32]bool{}
	for _, table := range r.tables() {
		v.rootOIDs[table.OID] = true
	}
}

// tableRoots are the rows of one table.
type tableRoots struct {
	view   string // the name, for messages
	schema *row.Schema
}

func (t *tableRoots) scan(s *mirror.Snapshot, visit func([]byte, mirror.Record) error) error {
	return s.Scan(t.schema.OID, nil, visit)
}

func (t *tableRoots) get(s *mirror.Snapshot, key []byte) (mirror.Record, bool, error) {
	rec, found, err := s.Get(t.schema.OID, key)
	if err != nil {
		return rec, false, fmt.Errorf("read %s %s: %w", t.schema.QualifiedName(), t.id(key), err)
	}
	return rec, found, nil
}

func (t *tableRoots) exists(s *mirror.Snapshot, key []byte) (bool, error) {
	_, found, err := t.get(s, key)
	return found, err
}

func (t *tableRoots) estimate(s *mirror.Snapshot) (int64, error) {
	rows, err := s.Count(t.schema.OID)
	if err != nil {
		return 0, fmt.Errorf("count %s: %w", t.schema.QualifiedName(), err)
	}
	return rows, nil
}

func (t *tableRoots) tables() []*row.Schema { return []*row.Schema{t.schema} }
