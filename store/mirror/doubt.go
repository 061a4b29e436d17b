package mirror

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/row"
)

// Doubt describes whether the rows of a table may differ from the source's, because they changed without events. Only
// notes in the journal begin and end a doubt, so all mirrors agree. The zero value means that there never was one.
type Doubt struct {
	// Open reports that the journal may not have all differences from the source yet.
	Open bool `json:"open,omitempty"`
	// Why is the human-readable reason for the last doubt.
	Why string `json:"why,omitempty"`
	// Columns has the numbers of the only columns that may differ. If it is empty, whole rows may be wrong or missing.
	Columns []int16 `json:"columns,omitempty"`
	// Rewritten has the numbers of the columns whose values ALTER TABLE has computed again.
	Rewritten []int16 `json:"rewritten,omitempty"`
	// Since and Noticed are where and when the last doubt began. The migration may be before or after that position.
	Since   Progress  `json:"since,omitzero"`
	Noticed time.Time `json:"noticed,omitzero"`
	// Ended is the position at which the last finished doubt ended. A reader that has reached its offset, or its LSN,
	// has all differences of that doubt.
	Ended Progress `json:"ended,omitzero"`
	// Right is a position before the last doubt at which the table was certainly right. It is 0 if none is known.
	Right pglogrepl.LSN `json:"right,omitempty"`
	// Skip is a position after the migration, if the migration makes the table load again. The load ignores earlier
	// changes, because they may have another key, or restore rows that were removed without an event.
	Skip pglogrepl.LSN `json:"skip,omitempty"`
	// Moved maps each name that has passed to another column to the number of its former column. The number is 0 if
	// that column was unused.
	Moved map[string]int16 `json:"moved,omitempty"`
	// Past has Why, Columns, Right, Moved and Ended of the doubts that have ended after a gap, the oldest first. A
	// rewrite also has Rewritten and Noticed.
	Past []Doubt `json:"past,omitempty"`

	stored *row.Schema // see SetStored; may be nil
}

// Rewrites yields the doubts about rewritten columns that have found differences, and then the open one.
func (d Doubt) Rewrites(yield func(Doubt) bool) {
	for i := range d.Past {
		if len(d.Past[i].Rewritten) > 0 && !yield(d.Past[i]) {
			return
		}
	}
	if d.Open && len(d.Rewritten) > 0 {
		yield(d)
	}
}

// pastDoubts limits Doubt.Past. Beyond it, the oldest two are merged.
const pastDoubts = 256

// The reasons in the gap of a table.
const (
	// GapTableChanged is followed by the differences to the table's earlier rows.
	GapTableChanged = "table-changed"
	// GapTableReplaced is followed by the differences to the table that had the name, or by a TRUNCATE and all rows.
	GapTableReplaced = "table-replaced"
)

// Doubt returns the doubt about a table. It does not block. A batch publishes its doubts just before its Progress, so
// call Doubt after Progress or Snapshot, and compare their position with Ended.
func (m *Mirror) Doubt(oid uint32) Doubt {
	stored, _ := m.stored.Load(oid) // first, because it is set after the doubt has begun
	value, _ := m.doubts.Load(oid)
	d, _ := value.(Doubt)
	d.stored, _ = stored.(*row.Schema)
	return d
}

// Doubted returns the tables whose doubt is open, in ascending order. It does not block.
func (m *Mirror) Doubted() (oids []uint32) {
	for key := range m.doubts.Range {
		if oid, ok := key.(uint32); ok && m.Doubt(oid).Open {
			oids = append(oids, oid)
		}
	}
	slices.Sort(oids)
	return oids
}

// DoubtNote begins, changes or ends the doubt about tables. In the journal, its JSON is the Context of a recovered
// transaction without events, which is alone in its batch.
type DoubtNote struct {
	Tables  []uint32      `json:"tables"`
	Open    bool          `json:"open,omitempty"`
	Why     string        `json:"why,omitempty"`
	Columns []int16       `json:"columns,omitempty"`
	Noticed time.Time     `json:"noticed,omitzero"`
	Right   pglogrepl.LSN `json:"right,omitempty"`
	Skip    pglogrepl.LSN `json:"skip,omitempty"`
	// Moved and Rewritten are as in Doubt.
	Moved     map[string]int16 `json:"moved,omitempty"`
	Rewritten []int16          `json:"rewritten,omitempty"`
	// Differed reports that the doubt which ends may have had a gap.
	Differed bool `json:"differed,omitempty"`
}

// DoubtNoteOf returns the note that a transaction has. Most have none, and the note is then without tables.
func DoubtNoteOf(tx *event.Transaction) (DoubtNote, error) {
	if !tx.Recovered || tx.Context == nil {
		return DoubtNote{}, nil
	}
	var note DoubtNote
	if err := jsonrecord.Decode(tx.Context, jsonrecord.First, &note); err != nil {
		return note, fmt.Errorf("read the doubt at %s: %w", tx.CommitLSN, err)
	}
	return note, nil
}

// Note stages a note. It takes effect at the position of Commit.
func (b *Batch) Note(note DoubtNote) {
	if len(note.Tables) > 0 {
		b.notes = append(b.notes, note)
	}
}

// sealDoubts writes the doubts that the notes change into the batch, and returns them.
func (b *Batch) sealDoubts(at Progress) (map[uint32]Doubt, error) {
	if len(b.notes) == 0 {
		return nil, nil
	}
	changed := map[uint32]Doubt{}
	for _, note := range b.notes {
		for _, oid := range note.Tables {
			d, ok := changed[oid]
			if !ok {
				d = b.m.Doubt(oid)
			}
			changed[oid] = d.after(note, at)
			if err := setJSON(b.kv, doubtKey(oid), changed[oid]); err != nil {
				return nil, err
			}
		}
	}
	return changed, nil
}

// after returns the doubt after a note at a position.
func (d Doubt) after(note DoubtNote, at Progress) Doubt {
	if !note.Open {
		if d.Open && note.Differed {
			past := Doubt{Why: d.Why, Columns: d.Columns, Right: d.Right, Moved: d.Moved, Ended: at}
			if len(d.Rewritten) > 0 {
				past.Rewritten, past.Noticed = d.Rewritten, d.Noticed
			}
			d.Past = append(slices.Clip(d.Past), past)
		}
		if len(d.Past) > pastDoubts {
			d.Past[1].Right, d.Past[1].Columns = min(d.Past[0].Right, d.Past[1].Right), nil
			if len(d.Past[0].Moved) > 0 {
				d.Past[1].Right = 0
			}
			d.Past = d.Past[1:]
		}
		d.Open, d.Ended = false, at
		return d
	}
	if !d.Open {
		d.Since, d.Noticed, d.Right = at, note.Noticed, note.Right
	}
	d.Open, d.Why, d.Columns, d.Moved, d.Rewritten = true, note.Why, note.Columns, note.Moved, note.Rewritten
	d.Skip, d.Right = note.Skip, min(d.Right, note.Right)
	return d
}

func doubtKey(oid uint32) []byte { return binary.BigEndian.AppendUint32(metaKey(metaDoubt), oid) }

// restoreDoubts reads the stored doubts.
func (m *Mirror) restoreDoubts() error {
	prefix := metaKey(metaDoubt)
	it, err := m.db.Iterate(prefix, appendAfter(nil, prefix))
	if err != nil {
		return err
	}
	for it.First(); it.Valid(); it.Next() {
		var d Doubt
		if err := jsonrecord.Decode(it.Value(), jsonrecord.First, &d); err != nil {
			return closeWith(it, fmt.Errorf("%w: doubt: %w", ErrCorrupt, err))
		}
		m.doubts.Store(binary.BigEndian.Uint32(it.Key()[len(prefix):]), d)
	}
	return it.Close()
}
