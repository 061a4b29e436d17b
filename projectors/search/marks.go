package search

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views/query"
)

// Each bulk request ends with an update that puts a mark into the checkpoint document, and returns that document.
//
// An update takes no condition without a script, so it also succeeds in an index that has gone back. It must not hide that.
// So each request has a slot to itself, and a slot has two cells. A request writes the one that does not have the slot's
// last acknowledged mark. If that mark is lost, it stays missing.

// session is the use of a generation under one term.
type session = sink.Session[*marks]

// mark names a bulk request: by its session, and by its number in the session. Later requests have greater marks.
type mark [2]uint64

func (m mark) after(other mark) bool { return slices.Compare(m[:], other[:]) > 0 }

// cells has the marks of an index. Slot n has the cells 2n and 2n+1.
type cells map[int]mark

// have reports whether the index has the given requests, by slot. writer is the session that may have written since.
func (c cells) have(wanted []mark, writer uint64) bool {
	for slot, want := range wanted {
		a, b := c[2*slot], c[2*slot+1]
		overwritten := a[0] == writer && b[0] == writer && a.after(want) && b.after(want) // the older one was acknowledged
		if want != (mark{}) && a != want && b != want && !overwritten {
			return false
		}
	}
	return true
}

// newest returns the highest session that has a mark.
func (c cells) newest() (session uint64) {
	for _, m := range c {
		session = max(session, m[0])
	}
	return session
}

// marks has the marks that an index has acknowledged in a session. It is safe for concurrent use.
type marks struct {
	session uint64
	opened  event.Offset // of the checkpoint at the start
	alias   bulkAlias

	mu           sync.Mutex
	requests     uint64
	acknowledged []mark // by slot
	free         []int  // the next cell of each slot that no request uses
}

// newMarks begins a session with what an index has.
func newMarks(term uint64, stored *record) *marks {
	m := &marks{session: max(term, stored.Writes.newest()+1), opened: stored.offset()}
	for cell := range stored.Writes {
		for len(m.acknowledged) <= cell/2 {
			newer := 2 * len(m.acknowledged)
			if stored.Writes[newer+1].after(stored.Writes[newer]) {
				newer++
			}
			m.acknowledged, m.free = append(m.acknowledged, stored.Writes[newer]), append(m.free, newer^1)
		}
	}
	return m
}

// expected returns the marks that a later answer must have.
func (m *marks) expected() []mark {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.acknowledged)
}

// foundIn reports whether an answer has the expected marks. An index of an earlier version has none, but a checkpoint.
func (m *marks) foundIn(stored *record, expected []mark) bool {
	if !slices.ContainsFunc(expected, func(want mark) bool { return want != mark{} }) {
		return stored.offset() >= m.opened
	}
	return stored.Writes.have(expected, m.session)
}

// stamp is the mark of a request that is under way.
type stamp struct {
	mark
	cell     int
	expected []mark
	found    bool // the answer has the expected marks, and this one
}

// begin returns the stamp of a request. The caller must pass it to end.
func (m *marks) begin() *stamp {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.free) == 0 {
		m.free, m.acknowledged = append(m.free, 2*len(m.acknowledged)), append(m.acknowledged, mark{})
	}
	m.requests++
	s := &stamp{mark: mark{m.session, m.requests}, cell: m.free[len(m.free)-1], expected: slices.Clone(m.acknowledged)}
	m.free = m.free[:len(m.free)-1]
	return s
}

// end frees the slot of a request.
func (m *marks) end(s *stamp) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if s.found {
		m.acknowledged[s.cell/2] = s.mark
		s.cell ^= 1
	}
	m.free = append(m.free, s.cell)
}

// markAction begins the update. It also makes require_alias apply to a request that has only deletions, which would create
// an index with the name of a missing alias.
const markAction = `{"update":{"_id":"\u0000checkpoint","retry_on_conflict":100,"_source":true}}` + "\n"

// appendMark appends the update that ends a request. It also stores the write's checkpoint, if there is one.
func (w *write) appendMark(dst []byte, s *stamp) ([]byte, error) {
	r := record{Checkpoint: w.checkpoint, Writes: cells{s.cell: s.mark}}
	if w.checkpoint != nil {
		r.Basis = &basis{Session: s.mark[0], Marks: s.expected, Home: w.generation.home}
	}
	text, err := json.Marshal(object{"doc": object{checkpointField: r}, "doc_as_upsert": true})
	return append(append(append(dst, markAction...), text...), '\n'), err
}

// readMark checks the answer to the update that ends a request. It returns sink.ErrLost if the index has gone back.
func (w *write) readMark(reply []byte, s *stamp) error {
	var item struct {
		Update struct {
			bulkItem
			Get stored `json:"get"`
		} `json:"update"`
	}
	last := reply[max(0, bytes.LastIndex(reply, []byte(`{"update":`))):]
	if err := json.NewDecoder(bytes.NewReader(last)).Decode(&item); err != nil {
		return fmt.Errorf("decode bulk answer: %w", err)
	}
	if e := item.Update.Error; e != nil {
		return classify(&statusError{status: item.Update.Status, kind: e.Type, reason: e.text()})
	}
	if item.Update.Get.Source == nil {
		return errors.New("bulk answer lacks the checkpoint document")
	}
	r, err := item.Update.Get.record()
	if s.found = err == nil && w.generation.Writes.foundIn(r, s.expected); !s.found {
		return w.generation.Lose()
	}
	return nil
}

// errMoved means that a read has reached another index than the read before it, and must be repeated.
var errMoved = errors.New("the live generation has changed")

// lossCheck checks whether the index has gone back. It is created before a read.
type lossCheck struct {
	store    *Store
	number   int // of the generation that the last check has found live
	session  *session
	expected []mark
	refusal  error // see sink.Sessions.Reading
}

// lossCheck returns the check of a read. It returns nil for a lenient read, and if another process writes the view.
func (s *Store) lossCheck(ctx context.Context) *lossCheck {
	if query.IsLenient(ctx) {
		return nil
	}
	c := &lossCheck{store: s, number: int(s.lastRead.Load())}
	if c.session, c.refusal = s.sessions.Reading(ctx, c.number, ""); c.session != nil {
		c.expected = c.session.Writes.expected()
	} else if c.refusal == nil {
		return nil
	}
	return c
}

// check returns query.ErrUnavailable or errMoved, unless a read may be used. doc is the checkpoint document, which was
// read through the readers' alias with that read, or after it.
func (c *lossCheck) check(doc *stored) error {
	number, own := numberAfter(doc.Index, c.store.names.alias+"-g")
	if !own {
		return fmt.Errorf("%w: the alias leads to index %s", query.ErrUnavailable, doc.Index)
	}
	if int(number) != c.number {
		c.store.lastRead.Store(int64(number))
		return errMoved
	}
	if c.refusal != nil {
		return c.refusal
	}
	if r, err := doc.record(); cmp.Or(err, c.session.Err()) != nil || !c.session.Writes.foundIn(r, c.expected) {
		return fmt.Errorf("%w: %w", query.ErrUnavailable, c.session.Lose())
	}
	return nil
}

// afterSearch reads the checkpoint document, and calls check.
func (c *lossCheck) afterSearch(ctx context.Context) error {
	doc, err := c.store.gets.Read(ctx, false, checkpointID, c.store.getLive)
	if err != nil {
		return readError(err)
	}
	return c.check(&doc)
}
