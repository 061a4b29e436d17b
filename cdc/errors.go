package cdc

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/internal/secret"
)

// Errors that callers can distinguish. Of these, a Reader retries only after ErrStandby.
var (
	// ErrSlotMissing: the slot does not exist (never created, dropped, or lost in a failover).
	ErrSlotMissing = errors.New("replication slot does not exist")
	// ErrSlotAhead: the slot is past the last durable position, so the changes in between can never be read from it.
	ErrSlotAhead = errors.New("replication slot is ahead of the journal")
	// ErrSlotLost: the server removed WAL that the slot still needed (max_slot_wal_keep_size).
	ErrSlotLost = errors.New("replication slot lost WAL that it needs")
	// ErrSlotUnusable: the slot is of another kind, plugin or database.
	ErrSlotUnusable = errors.New("replication slot is not usable")
	// ErrSlotBusy: another connection held the slot for longer than Config.SlotTimeout.
	ErrSlotBusy = errors.New("replication slot is in use")
	// ErrSourceChanged: the server, its database or its history is not the one that the stream began with.
	ErrSourceChanged = errors.New("source has changed")
	// ErrUndone: an ErrSourceChanged that positions alone do not show. The source was restored from an older copy and
	// then written to. Its log is long enough, but lacks transactions that were read from it.
	ErrUndone = fmt.Errorf("%w: it no longer has transactions that the journal has", ErrSourceChanged)
	// ErrPublicationChanged: the publication was dropped, and perhaps created again. What was committed in between may
	// never be sent.
	ErrPublicationChanged = errors.New("publication is not the one that the stream began with")
	// ErrPromoted: the server continues the stream's history on a new timeline, as after a failover. A new stream that
	// begins after the durable changes loses nothing.
	ErrPromoted = errors.New("source continues on a new timeline")
	// ErrStandby: the server is in recovery. This is temporary, so a Reader retries.
	ErrStandby = errors.New("source is a standby")
	// ErrProtocol: the server sent what the reader does not understand.
	ErrProtocol = errors.New("unexpected replication message")
)

// fatal marks an error after which a retry cannot succeed.
type fatal struct{ error }

func (f fatal) Unwrap() error { return f.error }

// MetMigration reports whether a concurrent migration can explain an error, so that the work should be repeated.
func MetMigration(err error) bool {
	refusal, ok := errors.AsType[*pgconn.PgError](err)
	// An unknown table, column or schema, a deadlock, and "cache lookup failed" of the functions that read the catalog.
	return errors.Is(err, errYielded) || ok && slices.Contains([]string{"42P01", "42703", "3F000", "40P01", "XX000"}, refusal.Code)
}

// Retryable reports whether an error of the source may be temporary: a network error, a restart of the server, or a
// connection that was ended. Refusals are permanent, unless resources are exhausted. An error that does not come from
// the source counts as temporary.
func Retryable(err error) bool {
	if errors.Is(err, context.Canceled) {
		return false
	}
	for _, permanent := range []error{
		ErrSlotMissing, ErrSlotAhead, ErrSlotLost, ErrSlotUnusable, ErrSlotBusy, ErrSourceChanged, ErrPublicationChanged, ErrPromoted, ErrProtocol,
	} {
		if errors.Is(err, permanent) {
			return false
		}
	}
	if f := (fatal{}); errors.As(err, &f) {
		return false
	}
	if errors.Is(err, secret.ErrRotating) {
		return true
	}
	var refusal *pgconn.PgError
	if !errors.As(err, &refusal) {
		return true // the network, a closed connection, a timeout
	}
	if strings.Contains(refusal.Message, "synchronized_standby_slots") {
		return true // the server shuts down while it waits for a standby; its codes are those of permanent refusals
	}
	switch refusal.Code[:min(2, len(refusal.Code))] {
	case "08", "40", "53", "57", "58": // connection, rollback, resources, shutdown or cancel, I/O
		return true
	case "55": // object in use: another connection holds the slot
		return refusal.Code == "55006"
	case "XX": // another server process crashed
		return true
	}
	return false
}
