package year

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// session is a connection to Postgres that is opened again after an error. It is safe for concurrent use.
type session struct {
	ctx  context.Context
	url  string
	mu   sync.Mutex
	conn *pgx.Conn
}

func newSession(r *run, url string) *session {
	s := &session{ctx: r.ctx, url: url}
	r.t.Cleanup(s.close)
	return s
}

func (s *session) close() {
	if s.conn != nil {
		s.conn.Close(s.ctx)
		s.conn = nil
	}
}

func (s *session) use(do func(context.Context, *pgx.Conn) error) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	ctx, cancel := context.WithTimeout(s.ctx, patience)
	defer cancel()
	if s.conn == nil {
		if s.conn, err = pgx.Connect(ctx, s.url); err != nil {
			return err
		}
	}
	if err = do(ctx, s.conn); err != nil {
		s.close()
	}
	return err
}

// exec runs each text as one transaction.
func (s *session) exec(texts ...string) error {
	return s.use(func(ctx context.Context, conn *pgx.Conn) error {
		for _, sql := range texts {
			if _, err := conn.Exec(ctx, sql); err != nil {
				return fmt.Errorf("%.60s: %w", sql, err)
			}
		}
		return nil
	})
}

func (s *session) scan(sql string, into ...any) error {
	return s.use(func(ctx context.Context, conn *pgx.Conn) error { return conn.QueryRow(ctx, sql).Scan(into...) })
}

// holds returns an error unless a query returns true.
func (s *session) holds(sql string) error {
	var is bool
	if err := s.scan(sql, &is); err != nil || is {
		return err
	}
	return fmt.Errorf("not true: %s", sql)
}

// pairs returns the result of a query with two columns.
func (s *session) pairs(sql string) (map[string]string, error) {
	all := map[string]string{}
	return all, s.use(func(ctx context.Context, conn *pgx.Conn) error {
		rows, err := conn.Query(ctx, sql)
		if err != nil {
			return err
		}
		defer rows.Close()
		var key, value string
		_, err = pgx.ForEachRow(rows, []any{&key, &value}, func() error { all[key] = value; return nil })
		return err
	})
}

// isMistake reports whether Postgres has refused a statement for a reason that no outage explains.
func isMistake(err error) bool {
	refusal, ok := errors.AsType[*pgconn.PgError](err)
	return ok && slices.Contains([]string{"22", "23", "42", "55", "P0"}, refusal.Code[:2])
}
