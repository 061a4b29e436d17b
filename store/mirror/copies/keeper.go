package copies

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// ErrBusy means that a copy is being made already.
var ErrBusy = errors.New("a mirror checkpoint is being made")

// KeeperConfig is the configuration of a Keeper.
type KeeperConfig struct {
	// Dir is the folder of a copy before it is stored. It is on the disk of the mirror, and nothing else uses it.
	// Required.
	Dir string
	// Every is how long after the last copy the next one is made. Required.
	Every time.Duration
	// Keep is how many copies are kept. 0: Run makes none, and Make removes none.
	Keep int
	// Epoch is the source's, for manifests.
	Epoch string
	// Seal encrypts the personal data of a copy before it is stored. Default: copies are stored as they are.
	Seal func(ctx context.Context, dir string) (Sealed, error)
	// Look is how often Run checks whether a copy is due, and the least time that it waits after an error. Default 5s.
	Look time.Duration
}

// Keeper makes copies of a mirror, and removes old ones.
type Keeper struct {
	cfg     KeeperConfig
	store   *Store
	mirror  *mirror.Mirror
	journal *journal.Journal
	schemas Versions
	log     *slog.Logger

	making sync.Mutex

	mu     sync.Mutex
	status Status
}

// Versions knows all versions of a table's definition. It is *schemas.Registry.
type Versions interface {
	Versions(oid uint32) []*row.Schema
}

// Status is what a keeper has done lately.
type Status struct {
	Last  *Manifest // the newest copy known; nil before the first, and before the store has been asked
	Error string    // why the last attempt made none
}

// NewKeeper makes a keeper. It does no I/O.
func NewKeeper(cfg KeeperConfig, store *Store, m *mirror.Mirror, j *journal.Journal, schemas Versions, log *slog.Logger) *Keeper {
	cfg.Look = cmp.Or(cfg.Look, 5*time.Second)
	return &Keeper{cfg: cfg, store: store, mirror: m, journal: j, schemas: schemas, log: log}
}

// Status returns what was done lately. It does no I/O.
func (k *Keeper) Status() Status {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.status
}

func (k *Keeper) note(m *Manifest, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.status.Error = ""; err != nil {
		k.status.Error = err.Error()
	}
	if m != nil {
		k.status.Last = m
	}
}

// Run makes a copy when one is due, until the context ends, and returns its cause. None is due before loaded reports
// true. After that, one is due if there is none yet, if Every has passed since the last one and something has changed,
// or if a table has been loaded since. After an error, which is logged and shown by Status, Run tries again.
func (k *Keeper) Run(ctx context.Context, loaded func() bool) error {
	if k.cfg.Keep == 0 {
		<-ctx.Done()
		return context.Cause(ctx)
	}
	wait, known := time.Duration(0), false
	for {
		if err := backoff.Sleep(ctx, wait); err != nil {
			return err
		}
		err := k.look(ctx, loaded, &known)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if wait = k.cfg.Look; err != nil {
			if k.Status().Error != err.Error() {
				k.log.Warn("mirror checkpoint failed, trying again", "error", err)
			}
			k.note(nil, err)
			wait = max(wait, min(time.Minute, k.cfg.Every/4))
		}
	}
}

// look makes a copy if one is due.
func (k *Keeper) look(ctx context.Context, loaded func() bool, known *bool) error {
	if !loaded() {
		return nil
	}
	if !*known {
		list, err := k.store.List(ctx)
		if err != nil {
			return err
		}
		if n := len(list.Manifests); n > 0 {
			k.note(list.Manifests[n-1], nil)
		}
		*known = true
	}
	if !k.due() {
		return nil
	}
	_, err := k.Make(ctx, nil)
	if errors.Is(err, ErrBusy) {
		return nil
	}
	return err
}

// due reports whether Run makes a copy now.
func (k *Keeper) due() bool {
	last := k.Status().Last
	if last == nil {
		return true
	}
	progress, _ := k.mirror.Progress()
	if time.Since(last.Made) >= k.cfg.Every && progress.Offset != last.Offset {
		return true
	}
	for _, t := range k.mirror.Describe() {
		had, ok := last.Table(t.OID)
		if t.Complete && (!ok || !had.Complete || had.LoadedAt != t.LoadedAt) {
			return true
		}
	}
	return false
}

// Make makes a copy now, stores it and removes old ones. It returns when the copy can be used, or ErrBusy if another
// one is being made.
func (k *Keeper) Make(ctx context.Context, progress func(done, total int64)) (stored Stored, err error) {
	if !k.making.TryLock() {
		return Stored{}, ErrBusy
	}
	defer k.making.Unlock()
	return k.make(ctx, progress)
}

// make is Make for the holder of making.
func (k *Keeper) make(ctx context.Context, progress func(done, total int64)) (stored Stored, err error) {
	began := time.Now()
	if err := os.RemoveAll(k.cfg.Dir); err != nil { // what a crash left
		return Stored{}, fmt.Errorf("make mirror checkpoint: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(k.cfg.Dir)) }()
	c, err := k.mirror.Checkpoint(ctx, k.cfg.Dir)
	if err != nil {
		return Stored{}, err
	}
	m, err := k.describe(ctx, c)
	if err != nil {
		return Stored{}, fmt.Errorf("describe mirror checkpoint: %w", err)
	}
	if k.cfg.Seal != nil {
		if m.Sealed, err = k.cfg.Seal(ctx, k.cfg.Dir); err != nil {
			return Stored{}, fmt.Errorf("seal mirror checkpoint: %w", err)
		}
	}
	if stored, err = k.store.Put(ctx, k.cfg.Dir, m, progress); err != nil {
		return Stored{}, err
	}
	k.note(stored.Manifest, nil)
	k.log.Info("mirror checkpoint made", "checkpoint", stored.Name(), "offset", stored.Offset, "lsn", stored.LSN, "bytes", stored.Size(),
		"written", stored.Written, "held", c.Held.Round(time.Microsecond), "took", time.Since(began).Round(time.Millisecond))
	if k.cfg.Keep == 0 {
		return stored, nil
	}
	// The copy can be used even if old ones are not removed.
	if pruned, err := k.store.Prune(ctx, k.cfg.Keep); err != nil {
		k.log.Warn("old mirror checkpoints not removed, trying again after the next checkpoint", "error", err)
	} else if pruned != (Pruned{}) {
		k.log.Info("old mirror checkpoints removed", "checkpoints", pruned.Checkpoints, "objects", pruned.Objects, "bytes", pruned.Bytes)
	}
	return stored, nil
}

// describe returns the manifest of a copy, without its files.
func (k *Keeper) describe(ctx context.Context, c *mirror.Checkpoint) (Manifest, error) {
	m := Manifest{Epoch: k.cfg.Epoch, Offset: c.Progress.Offset, LSN: c.Progress.LSN, Made: time.Now().UTC()}
	for _, t := range c.Tables {
		m.Tables = append(m.Tables, Table(t))
		m.Schemas = append(m.Schemas, k.schemas.Versions(t.OID)...)
	}
	var err error
	m.Last, err = LastBefore(ctx, k.journal, m.Offset)
	return m, err
}

// LastBefore returns the transaction of the last event up to offset that the journal holds, or nil if it holds none.
func LastBefore(ctx context.Context, j *journal.Journal, offset event.Offset) (*Transaction, error) {
	for sequence := offset.Sequence(); sequence >= j.First() && sequence > 0; sequence-- {
		batch, err := j.Read(ctx, sequence)
		if err != nil {
			if trimmed := new(journal.TrimmedError); errors.As(err, &trimmed) {
				return nil, nil
			}
			return nil, fmt.Errorf("find the last transaction: %w", err)
		}
		for i := len(batch.Parts) - 1; i >= 0; i-- {
			if p := &batch.Parts[i]; len(p.Events) > 0 && p.Events[0].Offset <= offset {
				return &Transaction{CommitLSN: p.CommitLSN, CommitTime: p.CommitTime.UTC()}, nil
			}
		}
	}
	return nil, nil
}

// List returns the copies in the store.
func (k *Keeper) List(ctx context.Context) (Listing, error) { return k.store.List(ctx) }
