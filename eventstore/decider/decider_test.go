package decider_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"testing"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5/pgxpool"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/decider"
	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/test/devstack"
)

func open(t testing.TB) *eventstore.Store {
	t.Helper()
	db := devstack.Postgres(t)
	if _, err := migrations.Apply(t.Context(), db.Conn(t.Context())); err != nil {
		t.Fatal(err)
	}
	pool, err := pgxpool.New(t.Context(), db.URL())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(pool.Close)
	return eventstore.New(pool)
}

// account is an account that must not be overdrawn.
type account struct {
	Balance int `json:"balance"`
}

var errOverdrawn = errors.New("overdrawn")

// accounts returns a decider whose commands are amounts: each is split into two events, and 0 causes none.
func accounts() decider.Decider[account, int] {
	return decider.Decider[account, int]{
		Evolve: func(a account, e eventstore.Recorded) (account, error) {
			var amount int
			err := json.Unmarshal(e.Data, &amount)
			a.Balance += amount
			return a, err
		},
		Decide: func(a account, amount int) ([]eventstore.Event, error) {
			if a.Balance+amount < 0 {
				return nil, errOverdrawn
			}
			if amount == 0 {
				return nil, nil
			}
			half := amount / 2
			return []eventstore.Event{
				{Type: "money.moved", Data: fmt.Appendf(nil, "%d", half)}, {Type: "money.moved", Data: fmt.Appendf(nil, "%d", amount-half)},
			}, nil
		},
	}
}

func TestHandle(t *testing.T) {
	for _, snapshots := range []string{"", "account/1"} {
		t.Run("snapshots "+snapshots, func(t *testing.T) {
			store, d := open(t), accounts()
			d.Snapshots, d.SnapshotEvery = snapshots, 2
			deposit, withdrawal := uuid.New(), uuid.New()
			for i, step := range []struct {
				id          uuid.UUID
				amount      int
				first, last int64
				repeated    bool
				err         error
			}{
				{deposit, 10, 1, 2, false, nil},
				{withdrawal, -10, 3, 4, false, nil},
				{withdrawal, -10, 3, 4, true, nil}, // it would be refused now
				{deposit, 10, 1, 2, true, nil},     // it would be taken again
				{uuid.New(), -1, 0, 0, false, errOverdrawn},
				{uuid.New(), 0, 0, 0, false, nil},
				{uuid.New(), 5, 5, 6, false, nil},
				{deposit, 10, 1, 2, true, nil},
			} {
				got, err := d.Handle(t.Context(), store, "account-1", step.id, step.amount)
				if !errors.Is(err, step.err) || got.First != step.first || got.Last != step.last || got.Repeated != step.repeated || (err == nil) != (got.LSN > 0) {
					t.Errorf("step %d: %+v, %v", i+1, got, err)
				}
			}
			if _, err := d.Handle(t.Context(), store, "account-2", deposit, 10); !errors.Is(err, eventstore.ErrStored) {
				t.Errorf("a command on another stream than before: %v", err)
			}
			state, version, err := d.Load(t.Context(), store, "account-1")
			if err != nil || state.Balance != 5 || version != 6 {
				t.Errorf("%+v at version %d, %v", state, version, err)
			}
			events, err := store.ReadStream(t.Context(), "account-1", 3, eventstore.Forwards, 1)
			if err != nil || events[0].CausationID != withdrawal.String() {
				t.Errorf("the cause of %+v is not the command, %v", events, err)
			}
			snapshot, err := store.ReadSnapshot(t.Context(), "account-1", d.Form())
			if err != nil || (snapshot.Version > 0) != (snapshots != "") {
				t.Errorf("snapshot %+v, %v", snapshot, err)
			}
		})
	}
}

// Snapshots of a type that has changed since are not read, also when their name is the same.
func TestSnapshotOfAnotherState(t *testing.T) {
	store, d := open(t), accounts()
	d.Snapshots, d.SnapshotEvery = "account", 1
	if _, err := d.Handle(t.Context(), store, "account-1", uuid.New(), 10); err != nil {
		t.Fatal(err)
	}
	if _, _, err := d.Load(t.Context(), store, "account-1"); err != nil { // keeps a snapshot
		t.Fatal(err)
	}
	type counted struct {
		Balance int `json:"balance"`
		Moves   int `json:"moves"`
	}
	now := decider.Decider[counted, int]{Snapshots: d.Snapshots, Evolve: func(c counted, _ eventstore.Recorded) (counted, error) {
		c.Moves++
		return c, nil
	}}
	state, _, err := now.Load(t.Context(), store, "account-1")
	if err != nil || state != (counted{Moves: 2}) || now.Form() == d.Form() {
		t.Errorf("%+v, %v, form %s", state, err, now.Form())
	}
}

// Many commands at once on one account, each given twice: every one is carried out once, and the
// account is never overdrawn.
func TestHandleTogether(t *testing.T) {
	store, d := open(t), accounts()
	d.Snapshots, d.SnapshotEvery, d.Attempts = "account/1", 10, 1000
	if _, err := d.Handle(t.Context(), store, "account-1", uuid.New(), 10); err != nil {
		t.Fatal(err)
	}
	var group errgroup.Group
	refused := make([]bool, 16)
	for i := range refused {
		id := uuid.New()
		for repetition := range 2 {
			group.Go(func() error {
				_, err := d.Handle(t.Context(), store, "account-1", id, -1)
				if errors.Is(err, errOverdrawn) {
					if repetition == 0 {
						refused[i] = true
					}
					return nil
				}
				return err
			})
		}
	}
	if err := group.Wait(); err != nil {
		t.Fatal(err)
	}
	state, version, err := d.Load(t.Context(), store, "account-1")
	if err != nil || state.Balance != 0 || version != 2+10*2 {
		t.Errorf("%+v at version %d, %v", state, version, err)
	}
	n := 0
	for _, r := range refused {
		if r {
			n++
		}
	}
	if n != 6 {
		t.Errorf("%d withdrawals were refused, want 6", n)
	}
}

// If others append first at every attempt, Handle returns the conflict.
func TestTooManyConflicts(t *testing.T) {
	store, d := open(t), accounts()
	decide, decided := d.Decide, 0
	d.Attempts = 3
	d.Decide = func(a account, amount int) ([]eventstore.Event, error) {
		decided++
		if _, err := store.Append(t.Context(), "account-1", eventstore.Any, eventstore.Event{Type: "money.moved", Data: json.RawMessage("1")}); err != nil {
			t.Error(err)
		}
		return decide(a, amount)
	}
	_, err := d.Handle(t.Context(), store, "account-1", uuid.New(), 1)
	if conflict, ok := errors.AsType[*eventstore.ConflictError](err); !ok || conflict.Current != 3 || decided != 3 {
		t.Errorf("after %d decisions: %v", decided, err)
	}
}
