package cdc

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

func blockOf(xid uint32, messages ...[]byte) [][]byte {
	return slices.Concat([][]byte{append(uint32s(kindStreamStart, xid), 1)}, messages, [][]byte{{kindStreamStop}})
}

// emptyInsert and emptyRelation are of a table without columns. In a block, the first field is an XID.
func emptyInsert(fields ...uint32) []byte { return append(uint32s(kindInsert, fields...), 'N', 0, 0) }
func emptyRelation(name string, fields ...uint32) []byte {
	return append(uint32s(kindRelation, fields...), "public\x00"+name+"\x00d\x00\x00"...)
}

func streamCommitOf(xid, lsn uint32) []byte {
	return slices.Concat(uint32s(kindStreamCommit, xid), uint32s(0, 0, lsn, 0, lsn+1, 0, 0))
}

func transactionOf(lsn uint32, messages ...[]byte) [][]byte {
	return slices.Concat([][]byte{uint32s(kindBegin, 0, lsn, 0, 0, 99)}, messages, [][]byte{append([]byte{kindCommit}, uint32s(0, 0, lsn, 0, lsn+1, 0, 0)...)})
}

// receiveAll returns the tables of the changes that are delivered for the messages of a connection.
func receiveAll(t *testing.T, streams bool, messages [][]byte) (tables []string, err error) {
	r := &Reader{assembler: newTestAssembler(100, 1<<20, func(_ context.Context, d *Delivery) error {
		for _, tx := range d.Transactions {
			for _, c := range tx.Changes {
				tables = append(tables, c.Schema.Name)
			}
		}
		return nil
	})}
	if streams {
		r.streamed = &streamed{to: r.assembler, space: spoolSpace{dir: t.TempDir(), limit: 1 << 30}, open: map[uint32]*streamedTransaction{}}
		defer r.streamed.close()
	}
	for _, b := range messages {
		if err := r.decodeData(t.Context(), append(make([]byte, 24), b...), new(message)); err != nil {
			return nil, err
		}
	}
	err = r.assembler.flush(t.Context(), false)
	return tables, err
}

func TestStreamedTransactionsShareTheNewestDefinition(t *testing.T) {
	got, err := receiveAll(t, true, slices.Concat(
		transactionOf(10, emptyRelation("first", 1), emptyInsert(1)),
		blockOf(5, emptyRelation("second", 5, 1), emptyInsert(5, 1)),
		blockOf(6, emptyRelation("aborted", 6, 1), emptyInsert(6, 1)),
		[][]byte{uint32s(kindStreamAbort, 6, 6), streamCommitOf(5, 20)},
		transactionOf(30, emptyInsert(1)),
		blockOf(7, emptyRelation("older", 7, 1), emptyInsert(7, 1)),
		transactionOf(40, emptyRelation("newer", 1), emptyInsert(1)),
		[][]byte{streamCommitOf(7, 50)},
		transactionOf(60, emptyInsert(1)),
	))
	if want := "[first second second newer older newer]"; err != nil || fmt.Sprint(got) != want {
		t.Errorf("got %v, %v; want %s", got, err, want)
	}
}

func TestRollbackOfAnUnknownTransactionIsIgnored(t *testing.T) {
	for _, streams := range []bool{false, true} {
		if _, err := receiveAll(t, streams, [][]byte{uint32s(kindStreamAbort, 5, 6)}); err != nil {
			t.Errorf("streams %t: %v", streams, err)
		}
	}
}

func TestStreamedTransactionsThatCauseAFallback(t *testing.T) {
	var transactions, subtransactions [][]byte
	for xid := range uint32(streamedMax + 1) {
		transactions = append(transactions, blockOf(xid)...)
	}
	for xid := range uint32(subtransactionsMax + 1) {
		subtransactions = append(subtransactions, emptyInsert(6+xid, 1))
	}
	for name, messages := range map[string][][]byte{
		"too many":                 transactions,
		"too many subtransactions": blockOf(5, subtransactions...),
		"no first block":           {append(uint32s(kindStreamStart, 5), 0)},
		"no block":                 {streamCommitOf(5, 20)},
		"short message":            blockOf(5, []byte{kindInsert, 0}),
		"unknown message":          blockOf(5, uint32s('?', 5)),
	} {
		if _, err := receiveAll(t, true, messages); !errors.As(err, new(fallBack)) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestOnlyARefusedCheckOfRollbacksCausesAFallback(t *testing.T) {
	for failure, want := range map[*pgconn.PgError]bool{
		{SeverityUnlocalized: "ERROR", Code: "42501"}: true,  // insufficient_privilege
		{SeverityUnlocalized: "FATAL", Code: "57P01"}: false, // admin_shutdown
	} {
		s := streamed{anyAborted: func(context.Context, []uint32) (bool, error) { return false, failure }}
		err := s.checkRollbacks(t.Context(), &streamedTransaction{aborted: map[uint32]bool{6: false}})
		if err == nil || errors.As(err, new(fallBack)) != want {
			t.Errorf("%s: got %#v", failure.Code, err)
		}
	}
}

func TestFallbackEnds(t *testing.T) {
	now := time.Now()
	old := fallenBack{now.Add(-fallBackMin), 100}
	for name, c := range map[string]struct {
		fallenBack
		observation
		want bool
	}{
		"over":                {old, observation{restart: 101, confirmed: 200, flushed: 300}, true},
		"never began":         {fallenBack{}, observation{restart: 101, confirmed: 200, flushed: 300}, false},
		"recent":              {fallenBack{now, 100}, observation{restart: 101, confirmed: 200, flushed: 300}, false},
		"transaction is open": {old, observation{restart: 100, confirmed: 200, flushed: 300}, false},
		"reader is behind":    {old, observation{restart: 101, confirmed: 200, flushed: 200 + advanceBytes}, false},
	} {
		if got := c.over(c.observation, now); got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
