package folds

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

const accounts = `
fold: accounts
category: account
columns: {balance: integer, note: text}
on:
  paid: {balance: "coalesce(state.balance, 0) + data.amount"}
  closed: {delete: true}
`

func TestRowAsOf(t *testing.T) {
	w := newWorld(t)
	w.db.Exec(`SELECT lanternist.append(stream, 0, jsonb_agg(jsonb_build_object('type', 'paid', 'data', jsonb_build_object('amount', n * 37 % 101 - 50))))
		FROM generate_series(1, 120) n, unnest('{account-1,account-10}'::text[]) stream GROUP BY stream`)
	w.db.Exec(`SELECT lanternist.append('account-2', 0, '[{"type": "paid", "data": {"amount": 5}}, {"type": "paid", "data": {}},
		{"type": "closed"}, {"type": "paid", "data": {"amount": 7}}]')`)
	w.db.Exec(`UPDATE lanternist.events SET recorded_at = timestamptz '2026-01-01Z' + version * interval '1 microsecond'`)
	w.db.Exec(`DELETE FROM lanternist.events WHERE version = 50`)
	w.start(accounts)
	defer w.stop()
	w.reach()
	want := func(stream string, version int64, at *time.Time, wantErr error, text string) {
		t.Helper()
		got, _, err := w.set.RowAsOf(t.Context(), "accounts", stream, version, at)
		if err != nil {
			got = []byte(err.Error())
		}
		if !errors.Is(err, wantErr) || !strings.Contains(string(got), text) {
			t.Errorf("%q as of %d, %v: got %s, want %v with %s", stream, version, at, got, wantErr, text)
		}
	}

	conn := w.db.Conn(t.Context())
	for version := int64(1); version <= 120; version++ {
		var sum string
		var at time.Time
		w.check(conn.QueryRow(t.Context(), `SELECT format('"version":%s,"balance":%s,"note":null,', max(version), sum((data->'amount')::int)), max(recorded_at)
			FROM lanternist.events WHERE stream = 'account-1' AND version <= $1`, version).Scan(&sum, &at))
		want("account-1", version, nil, nil, sum)
		want("account-1", 0, &at, nil, sum)
	}
	want("account-1", 121, nil, ErrNoRow, "is at version 120")
	want("account-1", 0, &time.Time{}, ErrNoRow, "had made no row")
	want("account-2", 1, nil, nil, `"balance":5,`)
	want("account-2", 2, nil, ErrFailed, "event 2 (paid)")
	want("account-2", 3, nil, ErrNoRow, "had deleted it")
	want("account-2", 0, nil, nil, `"balance":7,`)
	want("account-3", 0, nil, ErrNoRow, "has no events")
	want("1", 0, nil, ErrNoRow, "such as account-42")
	want("account-1\x002", 0, nil, ErrNoRow, "such as account-42")

	w.check(w.pump.Do(t.Context(), func(context.Context) error { return w.mirror.DropTable(w.catalog[0].OID) }))
	want("account-1", 1, nil, ErrIncomplete, "")
}
