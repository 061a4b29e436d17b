package views

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// branch is one part of a union: a declared branch, or the schema of one tenant. The key of a document of the union is
// the branch's name as one part, followed by the key in the branch.
type branch struct {
	name     string
	view     *View  // composes the documents; its keys have no prefix
	prefix   []byte // of keys
	idPrefix string // the escaped name and ":"
}

// union has the roots of several branches.
type union struct {
	view     string // the name, for messages
	branches []*branch
	byName   map[string]*branch
	byTable  map[uint32][]*branch // the branches that use a table
	roots    []*row.Schema
}

func newUnion(view string, branches []*branch) *union {
	u := &union{view: view, branches: branches, byName: map[string]*branch{}, byTable: map[uint32][]*branch{}}
	seen := map[uint32]bool{}
	for _, b := range branches {
		b.prefix, b.idPrefix = row.KeyOf(b.name), partEscaper.Replace(b.name)+":"
		u.byName[b.name] = b
		for _, oid := range b.view.tables {
			u.byTable[oid] = append(u.byTable[oid], b)
		}
		if root := b.view.Root(); !seen[root.OID] {
			seen[root.OID], u.roots = true, append(u.roots, root)
		}
	}
	return u
}

// split returns the branch of a key, and the key in this branch. The branch is nil if the union has none of that name.
func (u *union) split(key []byte) (*branch, []byte) {
	name, rest, _ := row.CutPart(key)
	return u.byName[string(name)], rest
}

func (u *union) scan(s *mirror.Snapshot, visit func([]byte, mirror.Record) error) error {
	return scanBranches(u.branches, s, visit)
}

// scanBranches visits the roots of some branches, with the keys that they have in the union.
func scanBranches(branches []*branch, s *mirror.Snapshot, visit func([]byte, mirror.Record) error) error {
	var key []byte
	for _, b := range branches {
		stopped := false
		err := b.view.roots.scan(s, func(own []byte, rec mirror.Record) error {
			key = append(append(key[:0], b.prefix...), own...)
			err := visit(key, rec)
			stopped = errors.Is(err, mirror.ErrStop)
			return err
		})
		if err != nil || stopped {
			return err
		}
	}
	return nil
}

func (u *union) get(s *mirror.Snapshot, key []byte) (mirror.Record, bool, error) {
	b, own := u.split(key)
	if b == nil {
		return mirror.Record{}, false, nil
	}
	return b.view.roots.get(s, own)
}

func (u *union) exists(s *mirror.Snapshot, key []byte) (bool, error) {
	_, found, err := u.get(s, key)
	return found, err
}

func (u *union) estimate(s *mirror.Snapshot) (int64, error) {
	total := int64(0)
	for _, b := range u.branches {
		rows, err := b.view.roots.estimate(s)
		if err != nil {
			return 0, err
		}
		total += rows
	}
	return total, nil
}

func (u *union) id(key []byte) string {
	b, own := u.split(key)
	if b == nil {
		return ""
	}
	return b.idPrefix + b.view.roots.id(own)
}

func (u *union) key(id string) ([]byte, error) {
	escaped, own, ok := strings.Cut(id, ":")
	if !ok {
		return nil, fmt.Errorf("id %q has no branch: an id of view %s begins like %q", id, u.view, u.branches[0].idPrefix)
	}
	b := u.byName[partUnescaper.Replace(escaped)]
	if b == nil || !strings.HasPrefix(id, b.idPrefix) {
		return nil, fmt.Errorf("id %q: view %s has no branch %q%s", id, u.view, escaped, diag.Suggestion(escaped, branchNames(u.branches)))
	}
	key, err := b.view.roots.key(own)
	if err != nil {
		return nil, fmt.Errorf("branch %s: %w", b.name, err)
	}
	return append(slices.Clip(b.prefix), key...), nil
}

func (u *union) tables() []*row.Schema { return u.roots }

func branchNames(branches []*branch) []string {
	var names []string
	for _, b := range branches {
		names = append(names, b.name)
	}
	return names
}

// Branches returns the names of the branches of a union, or the schemas that a view with schemas was compiled for. It
// returns nil for any other view.
func (v *View) Branches() []string { return branchNames(v.branches) }

// UsedByAll reports whether any document may be made of rows of one of the view's tables. It is false if only some
// branches of a union use the table.
func (v *View) UsedByAll(oid uint32) bool {
	return v.union == nil || len(v.union.byTable[oid]) == len(v.branches)
}

// KeysUsing is like Keys, but leaves out the branches of a union that do not use a table.
func (v *View) KeysUsing(s *mirror.Snapshot, oid uint32, visit func(key []byte, rec mirror.Record) error) error {
	if v.union == nil {
		return v.Keys(s, visit)
	}
	return scanBranches(v.union.byTable[oid], s, visit)
}

// affected is View.Affected for a union.
func (u *union) affected(s *mirror.Snapshot, ev *event.Event, first func([]byte) bool, emit func([]byte) error) (all bool, err error) {
	if ev.Schema == nil {
		return false, nil
	}
	p := prefixers.Get().(*prefixer)
	defer p.release()
	p.emitKey = emit
	for _, p.branch = range u.byTable[ev.Schema.OID] {
		whole, err := p.branch.view.Affected(s, ev, first, p.onKey)
		if err != nil {
			return false, err
		}
		all = all || whole
	}
	return all, nil
}

// rows is View.Rows for a union in which no two branches have the same table.
func (u *union) rows(ev *event.Event, emit func([]byte, row.Row) error) (told bool, err error) {
	if ev.Schema == nil || len(u.byTable[ev.Schema.OID]) == 0 {
		return true, nil
	}
	p := prefixers.Get().(*prefixer)
	defer p.release()
	p.emitRow, p.branch = emit, u.byTable[ev.Schema.OID][0]
	return p.branch.view.Rows(ev, p.onRow)
}

// prefixer turns the keys of a branch into those of its union. Its functions are made once, so that a change allocates
// nothing.
type prefixer struct {
	branch  *branch
	key     []byte
	emitKey func([]byte) error
	emitRow func([]byte, row.Row) error
	onKey   func([]byte) error
	onRow   func([]byte, row.Row) error
}

var prefixers = sync.Pool{New: func() any {
	p := &prefixer{}
	p.onKey = func(own []byte) error { return p.emitKey(p.prefixed(own)) }
	p.onRow = func(own []byte, after row.Row) error { return p.emitRow(p.prefixed(own), after) }
	return p
}}

func (p *prefixer) prefixed(own []byte) []byte {
	p.key = append(append(p.key[:0], p.branch.prefix...), own...)
	return p.key
}

func (p *prefixer) release() {
	p.branch, p.emitKey, p.emitRow = nil, nil, nil
	prefixers.Put(p)
}

// enter makes the composer of a union use the branch of a key until leave, and returns the key in this branch. It
// reports false if there is no such branch. For any other view it returns the key.
func (c *Composer) enter(key []byte) ([]byte, bool) {
	if c.view.union == nil {
		return key, true
	}
	b, own := c.view.union.split(key)
	if b == nil {
		return nil, false
	}
	c.view = b.view
	return own, true
}

// leave undoes enter. v is the view that the composer had before.
func (c *Composer) leave(v *View) { c.view = v }
