package viewgen_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/viewgen"
)

var discard = slog.New(slog.DiscardHandler)

// source is a database and its replication stream. All cases of a test use the same one, one after the other.
type source struct {
	cfg      cdc.Config
	conn     *pgx.Conn
	catalog  *pgx.Conn // has the session settings of the stream
	registry *schemas.Registry
	reader   *cdc.Reader

	transactions chan cdc.Transaction
	ended        chan struct{} // closed after err is set
	err          error
	marks        int
}

// newSource starts a server. In the shared one, each load would wait for the transactions of other tests.
func newSource(t *testing.T) *source {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	db := devstack.PostgresServer(t, servers.PostgresOptions{Settings: map[string]string{"jit": "off"}}).Database()
	db.Exec(viewgen.Types, "CREATE PUBLICATION lanternist FOR ALL TABLES", "SELECT pg_create_logical_replication_slot('lanternist', 'pgoutput')")
	s := &source{cfg: cdc.DefaultConfig(), conn: db.Conn(t.Context()), transactions: make(chan cdc.Transaction), ended: make(chan struct{})}
	s.cfg.URL, s.cfg.Tables = db.URL(), []string{"public.*"}

	store, err := control.OpenPebble(t.TempDir(), discard)
	check(err)
	t.Cleanup(func() { check(store.Close()) })
	s.registry, err = schemas.Open(t.Context(), store)
	check(err)
	s.catalog, err = cdc.Connect(t.Context(), s.cfg)
	check(err)
	t.Cleanup(func() { s.catalog.Close(context.Background()) })
	s.reader, err = cdc.NewReader(s.cfg, s.registry, discard)
	check(err)
	go func() {
		defer close(s.ended)
		s.err = s.reader.Run(t.Context(), cdc.Start{}, s.deliver)
	}()
	t.Cleanup(func() { <-s.ended })
	return s
}

func (s *source) deliver(ctx context.Context, d *cdc.Delivery) error {
	for _, tx := range d.Transactions {
		select {
		case s.transactions <- tx:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// commit runs statements as one transaction, and returns what the stream sends for it. A message marks its end, because
// the stream leaves out a transaction without changes.
func (s *source) commit(ctx context.Context, sql string) (*event.Transaction, []*event.Event, error) {
	s.marks++
	mark := strconv.Itoa(s.marks)
	if _, err := s.conn.PgConn().Exec(ctx, sql+"SELECT pg_logical_emit_message(true, 'mark', '"+mark+"')").ReadAll(); err != nil {
		return nil, nil, fmt.Errorf("run statements: %w", err)
	}
	var events []*event.Event
	whole, marked := &event.Transaction{}, false
	for {
		select {
		case tx := <-s.transactions:
			*whole = tx.Transaction
			for i, c := range tx.Changes {
				if c.Op == event.Message {
					marked = marked || string(c.Content) == mark
					continue
				}
				events = append(events, &event.Event{Transaction: whole, Ordinal: tx.First + uint32(i), Op: c.Op, Schema: c.Schema, Before: c.Before, After: c.After})
			}
			if !tx.Last {
				continue
			}
			if !marked {
				return nil, nil, errors.New("the stream has a transaction that the test did not commit")
			}
			s.reader.Acknowledge(tx.EndLSN)
			return whole, events, nil
		case <-s.ended:
			return nil, nil, fmt.Errorf("read the stream: %w", s.err)
		case <-ctx.Done():
			return nil, nil, context.Cause(ctx)
		}
	}
}

// definitions returns the current definitions of tables, registered.
func (s *source) definitions(ctx context.Context, tables ...string) ([]*row.Schema, error) {
	list, err := cdc.LoadCatalog(ctx, s.catalog, tables)
	if err != nil {
		return nil, err
	}
	for i := range list {
		if list[i], err = s.registry.Register(ctx, list[i]); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// documents runs the query of a view.
func (s *source) documents(ctx context.Context, v *viewgen.View) (documents, error) {
	rows, err := s.conn.Query(ctx, v.SQL(), pgx.QueryExecModeExec)
	if err != nil {
		return nil, fmt.Errorf("run the query: %w", err)
	}
	all := documents{}
	var id string
	var body []byte
	if _, err := pgx.ForEachRow(rows, []any{&id, &body}, func() error {
		if _, repeated := all[id]; repeated {
			return fmt.Errorf("it returns the id %q twice", id)
		}
		return all.put(id, body)
	}); err != nil {
		return nil, fmt.Errorf("run the query: %w", err)
	}
	return all, nil
}
