package reads

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"sync"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/store/journal"
)

// Outcome is the state of a transaction.
type Outcome uint8

// The outcomes of a transaction.
const (
	InProgress Outcome = iota
	Committed          // or so old that the source has forgotten it
	Aborted
	Unborn // no transaction has this id yet
)

// errUnresolved means that nothing is known of a transaction, and that there is no source to ask.
var errUnresolved = errors.New("the transaction is not known")

// resolver finds the position of a transaction. A committed transaction is visible at that position and all later ones.
type resolver interface {
	resolve(ctx context.Context, xid uint64) (Outcome, pglogrepl.LSN, error)
}

// transactions knows where transactions committed: the newest ones from the journal, others by asking the source.
type transactions struct {
	journal *journal.Journal
	url     *secret.Value // of the source; empty when it is not to be asked
	log     *slog.Logger

	mu     sync.RWMutex
	ends   map[uint32]pglogrepl.LSN // EndLSN by xid
	recent []uint32                 // a ring of the keys of ends
	next   int

	asking chan struct{} // held while conn is used
	conn   *pgx.Conn
}

// transactionsKept is how many of the newest transactions are known without asking. It is far below the number of
// 32-bit ids, so that no id is confused with an older one.
const transactionsKept = 1 << 16

// sourceTimeout bounds one question to the source.
const sourceTimeout = 5 * time.Second

func newTransactions(j *journal.Journal, url *secret.Value, log *slog.Logger) *transactions {
	return &transactions{
		journal: j, url: url, log: log,
		ends: map[uint32]pglogrepl.LSN{}, recent: make([]uint32, transactionsKept), asking: make(chan struct{}, 1),
	}
}

// run reads the journal from an offset on, as it grows, until ctx is done. It only makes answers faster. The source
// knows the same transactions, so batches that cannot be read are skipped.
func (t *transactions) run(ctx context.Context, at event.Offset) {
	defer t.disconnect()
	waits := backoff.New(backoff.Config{Min: 100 * time.Millisecond, Max: 10 * time.Second})
	for ctx.Err() == nil {
		batch, err := t.journal.Next(ctx, at)
		if err != nil {
			if ctx.Err() == nil {
				t.log.Debug("transactions not read from the journal", "after", at, "error", err)
			}
			if waits.Wait(ctx) != nil {
				return
			}
			at = t.journal.Head().Offset
			continue
		}
		waits.Reset()
		at = t.note(batch)
	}
}

// note remembers the transactions that end in a batch and returns the batch's last offset.
func (t *transactions) note(b *journal.Batch) event.Offset {
	t.mu.Lock()
	defer t.mu.Unlock()
	events := 0
	for i := range b.Parts {
		p := &b.Parts[i]
		events += len(p.Events)
		if !p.Complete {
			continue
		}
		delete(t.ends, t.recent[t.next])
		t.recent[t.next] = p.XID
		t.next = (t.next + 1) % len(t.recent)
		t.ends[p.XID] = p.EndLSN
	}
	return event.NewOffset(b.Sequence, max(0, events-1))
}

// resolve implements resolver. With synchronous_commit off, a commit can be seen before its record in the log is
// flushed. So resolve waits until the log is flushed up to the end that it had when the commit was seen. It waits at
// most for the longest time that such a flush can take, and stops early when the journal has the transaction.
func (t *transactions) resolve(ctx context.Context, xid uint64) (Outcome, pglogrepl.LSN, error) {
	waits := backoff.New(backoff.Config{Min: time.Millisecond, Max: 20 * time.Millisecond})
	var seen time.Time // when the commit was first seen
	var end pglogrepl.LSN
	for {
		t.mu.RLock()
		at, ok := t.ends[uint32(xid)]
		t.mu.RUnlock()
		if ok {
			return Committed, at, nil
		}
		outcome, wal, err := t.question(ctx, xid)
		if err != nil || outcome != Committed {
			return outcome, 0, err
		}
		if seen.IsZero() {
			seen, end = time.Now(), wal.end()
		}
		if wal.flushed >= end || time.Since(seen) > flushesWithin*wal.delay {
			return Committed, wal.flushed, nil
		}
		if waits.Wait(ctx) != nil {
			return 0, 0, context.Cause(ctx)
		}
	}
}

// question asks the source, one caller at a time. It asks once more if the connection was lost.
func (t *transactions) question(ctx context.Context, xid uint64) (Outcome, wal, error) {
	if t.url.First() == "" {
		return 0, wal{}, errUnresolved
	}
	select {
	case t.asking <- struct{}{}:
		defer func() { <-t.asking }()
	case <-ctx.Done():
		return 0, wal{}, context.Cause(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, sourceTimeout)
	defer cancel()
	outcome, log, err := t.ask(ctx, xid)
	if err != nil && t.conn != nil && t.conn.IsClosed() {
		t.conn = nil
		outcome, log, err = t.ask(ctx, xid)
	}
	return outcome, log, err
}

// wal is the end of the source's log.
type wal struct {
	inserted, flushed pglogrepl.LSN
	delay             time.Duration // wal_writer_delay
}

// flushesWithin is the longest time until an asynchronous commit is flushed, in multiples of wal_writer_delay.
// "Asynchronous Commit" in PostgreSQL's documentation says three. One more allows for the WAL writer's clock.
const flushesWithin = 4

// statusQuery reads a transaction's state and then the end of the log, in this order. On a standby that is the end of
// what was replayed.
const statusQuery = `
SELECT pg_xact_status($1::text::xid8),
       CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_insert_lsn() END::text,
       CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END::text,
       (extract(epoch FROM current_setting('wal_writer_delay')::interval) * 1000)::int`

const nextXIDQuery = `SELECT pg_snapshot_xmax(pg_current_snapshot())::text`

// ask asks the source. The caller holds asking.
func (t *transactions) ask(ctx context.Context, xid uint64) (outcome Outcome, log wal, err error) {
	if err := t.connect(ctx); err != nil {
		return 0, log, err
	}
	if xid>>32 == 0 {
		var text string
		if err := t.conn.QueryRow(ctx, nextXIDQuery).Scan(&text); err != nil {
			return 0, log, fmt.Errorf("ask for the newest transaction: %w", err)
		}
		next, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return 0, log, fmt.Errorf("ask for the newest transaction: %w", err)
		}
		xid = widen(uint32(xid), next)
	}
	var status *string
	var inserted, flushed string
	var milliseconds int
	err = t.conn.QueryRow(ctx, statusQuery, strconv.FormatUint(xid, 10)).Scan(&status, &inserted, &flushed, &milliseconds)
	if pgErr, ok := errors.AsType[*pgconn.PgError](err); ok && pgErr.Code == "22023" { // "transaction ID … is in the future"
		return Unborn, log, nil
	}
	if err != nil {
		return 0, log, fmt.Errorf("ask for transaction %d: %w", xid, err)
	}
	log.delay = time.Duration(milliseconds) * time.Millisecond
	log.inserted, err = route.ParseLSN(inserted)
	if err == nil {
		log.flushed, err = route.ParseLSN(flushed)
	}
	if err != nil {
		return 0, log, fmt.Errorf("ask for transaction %d: %w", xid, err)
	}
	return outcomeOf(status), log, nil
}

// outcomeOf converts the result of pg_xact_status. Null means that the transaction is too old to have a status.
func outcomeOf(status *string) Outcome {
	switch {
	case status == nil, *status == "committed":
		return Committed
	case *status == "aborted":
		return Aborted
	}
	return InProgress
}

// widen returns the newest 64-bit id below next with these 32 bits.
func widen(xid uint32, next uint64) uint64 {
	wide := next&^0xffffffff | uint64(xid)
	if wide >= next && wide>>32 > 0 {
		wide -= 1 << 32
	}
	return wide
}

// end returns the end of the log. It leaves out the header of a page that has nothing else yet, because a quiet source
// would never flush that.
func (w wal) end() pglogrepl.LSN {
	if pgconnect.TrimPageHeader(w.inserted) == w.flushed {
		return w.flushed
	}
	return w.inserted
}

func (t *transactions) connect(ctx context.Context) error {
	if t.conn != nil && !t.conn.IsClosed() {
		return nil
	}
	conf, err := pgconnect.Parse(t.url)
	if err != nil {
		return fmt.Errorf("connect to the source: %w", err)
	}
	conf.RuntimeParams["application_name"] = "lanternist: tokens"
	conn, err := conf.Connect(ctx)
	if err != nil {
		return fmt.Errorf("connect to the source: %w", err)
	}
	t.conn = conn
	return nil
}

// disconnect closes the connection after any running query has finished.
func (t *transactions) disconnect() {
	t.asking <- struct{}{}
	defer func() { <-t.asking }()
	if t.conn == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), sourceTimeout)
	defer cancel()
	if err := t.conn.Close(ctx); err != nil {
		t.log.Debug("connection to the source not closed cleanly", "error", err)
	}
	t.conn = nil
}
