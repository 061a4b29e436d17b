package cdc

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/row"
)

// Reader follows a replication slot. Run is called once; the other methods may be called from any goroutine,
// before and while it runs.
type Reader struct {
	openSieve func(context.Context, uint32) (Sieve, *row.Schema, error) // may be nil

	cfg      Config
	schemas  SchemaRegistrar
	log      *slog.Logger
	feedback *feedback
	gatherer *gatherer

	connected  atomic.Bool
	received   atomic.Uint64
	walEnd     atomic.Uint64
	sent       atomic.Int64 // the server's clock in its last message
	reconnects atomic.Uint64
	keepalive  atomic.Pointer[Keepalive]
	behind     atomic.Pointer[behind]

	memory monitorMemory // belongs to the monitor of the current connection

	// The rest belongs to the goroutine of Run.
	assembler  *assembler
	streamed   *streamed              // of the current connection; nil with protocol 1
	registered map[uint32]*row.Schema // by table, the last definition that the registrar returned
	source     Source                 // set by Expect, or else to the first server that answers
}

// Stats has the state and the counters of a Reader.
type Stats struct {
	Connected    bool
	Received     pglogrepl.LSN // the highest position received: of a message or named by a keepalive
	WALEnd       pglogrepl.LSN // how far the server had read its log, according to its last message
	Acknowledged pglogrepl.LSN // the highest position passed to Acknowledge
	LagBytes     uint64        // WALEnd minus Acknowledged. Slot.Lag counts what the server has not read, too
	Reconnects   uint64        // how many times a connection was replaced
	Keepalive    Keepalive     // the last one received; zero before the first
	// BehindSince is when the reader first saw log that has not arrived yet. It is zero for a delay of under 3 seconds.
	BehindSince time.Time
	// HeldBy names the slots of synchronized_standby_slots for which the server holds changes back. Usually it is empty.
	HeldBy string
}

// CurrentAt returns the last time at which the server had committed nothing after Keepalive.WALEnd, as far as is known.
// It is zero before the first keepalive.
func (s Stats) CurrentAt() time.Time {
	if s.BehindSince.IsZero() {
		return s.Keepalive.Time
	}
	return earlier(s.Keepalive.Time, s.BehindSince)
}

// Keepalive is a position that the server has named as the end of its log, and when that was received.
type Keepalive struct {
	WALEnd pglogrepl.LSN
	Time   time.Time
}

// SourceTime returns when the last received message was sent, by the source's clock. All positions that were received
// are older. Before the first message, it returns this machine's time.
func (r *Reader) SourceTime() time.Time {
	if sent := r.sent.Load(); sent != 0 {
		return microsToTime(sent)
	}
	return time.Now()
}

// NewReader makes a Reader; it does no I/O.
func NewReader(cfg Config, schemas SchemaRegistrar, log *slog.Logger) (*Reader, error) {
	cfg = cfg.withDefaults()
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("source: %w", err)
	}
	if schemas == nil || log == nil {
		return nil, errors.New("cdc reader: no schema registrar or no log")
	}
	return &Reader{cfg: cfg, schemas: schemas, log: log, feedback: newFeedback(), gatherer: newGatherer(cfg.Gather), registered: map[uint32]*row.Schema{}}, nil
}

// Expect sets the source that the stream belongs to. It is called before Run, which then refuses any other source.
// Without it, the first source that answers is the expected one.
func (r *Reader) Expect(s Source) { r.source = s }

// Acknowledge reports to the server that everything committed before lsn is durable here, and never has to be sent
// again. lsn is the EndLSN of a transaction, or the WALEnd of a Delivery if everything delivered before it is durable.
// The position itself must be durable too (see Start). Another goroutine sends the report soon after. A position lower
// than an earlier one is ignored.
func (r *Reader) Acknowledge(lsn pglogrepl.LSN) { r.feedback.acknowledge(lsn) }

// RequestKeepalive asks the server where its log ends now. The answer arrives as the WALEnd of a Delivery soon after.
// Calls made while an answer is pending are merged into one request, which is sent after that answer was delivered.
func (r *Reader) RequestKeepalive() {
	r.gatherer.hurry()
	r.feedback.request()
}

// RequestPosition asks the server where its log ends, until everything committed before lsn was delivered. It asks
// again if the server has not read its own log that far. The requests end a minute after the last call, so a position
// that will never exist costs little.
func (r *Reader) RequestPosition(lsn pglogrepl.LSN) {
	r.gatherer.hurry()
	r.feedback.requestUntil(lsn)
}

// Stats returns the reader's counters.
func (r *Reader) Stats() Stats {
	s := Stats{
		Connected:    r.connected.Load(),
		Received:     pglogrepl.LSN(r.received.Load()),
		WALEnd:       pglogrepl.LSN(r.walEnd.Load()),
		Acknowledged: pglogrepl.LSN(r.feedback.acknowledged.Load()),
		Reconnects:   r.reconnects.Load(),
	}
	if k := r.keepalive.Load(); k != nil {
		s.Keepalive = *k
	}
	if b := r.behind.Load(); b != nil {
		s.BehindSince, s.HeldBy = b.since, b.heldBy
	}
	if s.WALEnd > s.Acknowledged {
		s.LagBytes = uint64(s.WALEnd - s.Acknowledged)
	}
	return s
}

// Run follows the slot from a Start until ctx is done, and then returns the cause of ctx. It returns earlier after an
// error that a new connection cannot resolve: an error of deliver or of the SchemaRegistrar, or a refusal (see the Err
// variables). Lost connections are replaced after growing, random waits, without a gap or a repetition.
//
// Run calls deliver from one goroutine, one call at a time. Meanwhile it continues to receive, within limits. deliver
// gets ctx, so a lost connection does not end a delivery.
func (r *Reader) Run(ctx context.Context, from Start, deliver func(context.Context, *Delivery) error) error {
	r.assembler = &assembler{
		maxBytes:   r.cfg.BatchBytes,
		maxChanges: r.cfg.BatchChanges,
		position:   from,
		reached:    from.EndLSN,
		deliver: func(ctx context.Context, d *Delivery) error {
			r.gatherer.delivering(d)
			if err := deliver(ctx, d); err != nil {
				return fatal{fmt.Errorf("deliver: %w", err)}
			}
			return nil
		},
	}
	r.feedback.acknowledge(from.EndLSN)
	r.feedback.delivered(from.EndLSN)
	lost := backoff.New(backoff.Config{Min: r.cfg.ReconnectDelayMin, Max: r.cfg.ReconnectDelayMax})
	busy := backoff.New(backoff.Config{Min: busyDelayMin, Max: busyDelayMax})
	var busySince time.Time
	for {
		began, before := time.Now(), r.assembler.position
		err := r.follow(ctx)
		if err == nil || r.switchProtocol(err) {
			busySince = time.Time{}
			continue
		}
		r.connected.Store(false)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if LacksPublication(err, r.cfg) {
			return fmt.Errorf("%s: %w\nfix: %s", slotOrderProblem(r.cfg), err, slotOrderFix(r.cfg))
		}
		if !Retryable(err) {
			return fmt.Errorf("follow slot %s: %w", r.cfg.Slot, err)
		}
		if isBusy(err) {
			if busySince.IsZero() {
				busySince = time.Now()
			} else if time.Since(busySince) > r.cfg.SlotTimeout {
				return fmt.Errorf("slot %s: %w for longer than %s; another daemon is reading this slot: %w", r.cfg.Slot, ErrSlotBusy, r.cfg.SlotTimeout, err)
			}
			r.log.Warn("slot in use, waiting", "slot", r.cfg.Slot, "error", err)
			if err := r.takeSlot(ctx); err != nil {
				return err
			}
			if err := busy.Wait(ctx); err != nil {
				return err
			}
			continue
		}
		busySince = time.Time{}
		busy.Reset()
		if r.assembler.position != before || time.Since(began) > r.cfg.ReconnectDelayMax {
			lost.Reset()
		}
		r.log.Warn("replication connection lost", "slot", r.cfg.Slot, "error", err, "attempt", lost.Attempts()+1)
		r.reconnects.Add(1)
		if err := lost.Wait(ctx); err != nil {
			return err
		}
	}
}

// The waits while another connection holds the slot. They are short, because an attempt is cheap, and a crashed process
// may lose the slot at any moment.
const (
	busyDelayMin = 50 * time.Millisecond
	busyDelayMax = time.Second
)

// isBusy reports whether the server refused a command because another connection holds the slot.
func isBusy(err error) bool {
	var refusal *pgconn.PgError
	return errors.As(err, &refusal) && refusal.Code == "55006"
}
