package journal

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/broadcast"
)

// Journal is an open journal. One goroutine calls Append; all other methods are safe for concurrent use.
type Journal struct {
	engine  Log
	schemas Schemas
	cfg     Config
	log     *slog.Logger
	id      ID
	follows bool // another process appends: see OpenFollowing

	appending sync.Mutex // one Append at a time; held while it waits for room
	trimming  sync.Mutex // one trim at a time
	broken    error      // of the append whose outcome is unknown; guarded by appending
	trimAt    uint64     // position at which Append next checks the bounds; guarded by appending

	mu          sync.RWMutex
	head        header                   // of the last batch
	first       header                   // of the first batch retained
	lastTrimmed event.Offset             // the last event trimmed; if not known, the largest offset that its batch can have
	recent      ring                     // of the last batches
	links       links                    // to batches read lately
	skipped     map[uint64][]byte        // entries of Skip that were read ahead, by sequence
	readers     map[string]event.Offset  // by active reader, the offset after which it needs every event
	grown       broadcast.Signal         // notified when head moves
	freed       broadcast.Signal         // notified when readers change
	awaited     []*awaited               // positions that callers of Await wait for
	blocked     string                   // the reader that Append waits for
	pressed     map[string]chan struct{} // by reader: closed when Append waits for it
	archive     Archive                  // has trimmed batches; may be nil
	closed      bool

	forgets   uint64       // how often Forget was called
	forgotten event.Offset // the end of the journal at the last call of Forget

	summaries  []*Summary    // in order; guarded by mu, and copied for each change
	summarized int           // their bytes; guarded by mu
	newest     *summarizer   // has the batches after settled; may be nil
	settled    atomic.Uint64 // the last sequence that newest will not summarize
}

// Head describes the end of the journal: its last event, and how much of the last transaction is stored.
type Head struct {
	Offset    event.Offset  // of the last event
	Time      time.Time     // when the last batch was appended
	XID       uint32        // of the last transaction
	CommitLSN pglogrepl.LSN // of the last transaction; 0 in a new journal
	Ordinal   uint32        // the last event's ordinal plus one: how many changes of that transaction are stored
	Complete  bool          // the last transaction is stored to its end
	EndLSN    pglogrepl.LSN // of the last transaction that is complete; 0 in a new journal
	Position  uint64        // bytes of all batches ever appended
}

// Open opens the journal that the engine holds, or makes a new one when the engine is empty. It reads two
// entries, however large the journal is. The journal closes the engine.
func Open(ctx context.Context, engine Log, schemas Schemas, cfg Config, log *slog.Logger) (*Journal, error) {
	return open(ctx, engine, schemas, cfg, false, log)
}

func open(ctx context.Context, engine Log, schemas Schemas, cfg Config, follows bool, log *slog.Logger) (*Journal, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, fmt.Errorf("open journal: %w", err)
	}
	j := &Journal{engine: engine, schemas: schemas, cfg: cfg, log: log, follows: follows, readers: map[string]event.Offset{}}
	j.recent.limit = cfg.CacheBytes
	if err := j.recover(ctx); err != nil {
		return nil, fmt.Errorf("open journal: %w", err)
	}
	j.trimAt = j.head.end() + cfg.trimStep()
	j.settled.Store(j.head.sequence)
	return j, nil
}

// recover finds where the journal begins and ends.
func (j *Journal) recover(ctx context.Context) error {
	first, last, err := j.engine.Bounds(ctx)
	if err != nil {
		return err
	}
	if last == 0 && j.follows {
		return fmt.Errorf("%w: the log is empty", ErrNotFound)
	}
	if last == 0 {
		return j.begin(ctx)
	}
	if last+1 < j.cfg.MinSequence {
		return fmt.Errorf("%w: it ends with batch %d, but had batch %d before: it was restored from an older copy",
			ErrBehind, last, j.cfg.MinSequence-1)
	}
	if j.head, err = j.readHeader(ctx, last); err != nil {
		return err
	}
	j.id = j.head.id
	j.first, err = j.readHeader(ctx, first)
	j.lastTrimmed = event.NewOffset(first, 0) - 1
	return err
}

// begin makes a new journal: its first batch has no events and gives it its identity.
func (j *Journal) begin(ctx context.Context) error {
	if _, err := rand.Read(j.id[:]); err != nil {
		return fmt.Errorf("make an identity: %w", err)
	}
	j.id[6] = j.id[6]&0x0f | 0x40 // UUID version 4
	j.id[8] = j.id[8]&0x3f | 0x80
	h := header{sequence: j.cfg.MinSequence, id: j.id, appended: time.Now().UnixMicro(), complete: true}
	entry := h.append(make([]byte, 0, headerSize))
	h.crc, h.length = seal(entry), headerSize
	if err := j.engine.Append(ctx, h.sequence, entry); err != nil {
		return fmt.Errorf("append batch %d: %w", h.sequence, err)
	}
	j.head, j.first = h, h
	j.log.Info("journal created", "id", j.id.String(), "sequence", h.sequence)
	return nil
}

// Identity returns the journal's identity, the same for its whole life, as a UUID.
func (j *Journal) Identity() string { return j.id.String() }

// MaxEntry returns the size of the largest batch that the engine takes, in bytes. EncodedSize is a bound on the size of
// a batch.
func (j *Journal) MaxEntry() int { return j.engine.MaxEntry() }

// MaxInline returns the size of the largest batch that the engine stores directly, in bytes. A batch of many events is
// kept smaller than this. A single event may be larger.
func (j *Journal) MaxInline() int { return j.engine.MaxInline() }

// Head returns the end of the journal.
func (j *Journal) Head() Head {
	j.mu.RLock()
	defer j.mu.RUnlock()
	return j.head.head()
}

// head returns the end of the journal, if h is the header of its last batch.
func (h *header) head() Head {
	return Head{
		Offset: h.last(), Time: h.time(), XID: h.lastXID, CommitLSN: h.lastCommitLSN,
		Ordinal: h.nextOrdinal, Complete: h.complete, EndLSN: h.endLSN, Position: h.end(),
	}
}

// Stats is a journal's state for status and metrics.
type Stats struct {
	First, Last uint64                  // sequences retained in the journal itself
	Bytes       int64                   // of the batches retained
	Stored      int64                   // the space that the engine takes, in bytes; -1 if unknown
	Oldest      time.Time               // when the first batch retained was appended
	Cached      int64                   // bytes of batches in memory
	Readers     map[string]event.Offset // by active reader, the offset after which it needs every event
	Blocked     string                  // the reader that Append waits for because the journal is full, or ""
}

// Stats returns the journal's state now.
func (j *Journal) Stats(ctx context.Context) Stats {
	stored, err := j.engine.Size(ctx)
	if err != nil {
		j.log.Debug("journal size not known", "error", err)
		stored = -1
	}
	j.mu.RLock()
	defer j.mu.RUnlock()
	return Stats{
		First: j.first.sequence, Last: j.head.sequence, Bytes: int64(j.head.end() - j.first.position),
		Stored: stored, Oldest: j.first.time(), Cached: j.recent.bytes, Blocked: j.blocked,
		Readers: maps.Clone(j.readers),
	}
}

// Close closes the journal and its engine. Readers that wait in Next get ErrClosed.
func (j *Journal) Close() error {
	j.mu.Lock()
	if j.closed {
		j.mu.Unlock()
		return nil
	}
	j.closed = true
	j.grown.Notify()
	j.reached(true)
	j.freed.Notify()
	j.mu.Unlock()
	j.appending.Lock() // an append in flight ends first
	defer j.appending.Unlock()
	j.trimming.Lock()
	defer j.trimming.Unlock()
	if err := j.engine.Close(); err != nil {
		return fmt.Errorf("close journal: %w", err)
	}
	return nil
}
