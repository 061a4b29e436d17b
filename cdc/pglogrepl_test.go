package cdc

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/devstack"
)

// recordStream returns what a server sends in a protocol for changes of every kind.
func recordStream(t *testing.T, protocol int) [][]byte {
	db := devstack.Postgres(t)
	const many = "INSERT INTO a SELECT n, repeat('é', 200) FROM generate_series(%d, %[1]d + 300) n; "
	db.Exec("CREATE TYPE mood AS ENUM ('calm'); CREATE TABLE a (id int PRIMARY KEY, body text, price numeric(9, 2), mood mood)",
		"ALTER TABLE a ALTER body SET STORAGE EXTERNAL; CREATE TABLE b (n int, t text); ALTER TABLE b REPLICA IDENTITY FULL",
		"CREATE PUBLICATION p FOR ALL TABLES", "SELECT pg_create_logical_replication_slot(current_database(), 'pgoutput')")
	const each = `INSERT INTO a VALUES (1, repeat('x', 9000), 1.5, 'calm'), (2, '', NULL, NULL); UPDATE a SET price = 2 WHERE id = 1;
		UPDATE a SET id = 3 WHERE id = 2; DELETE FROM a WHERE id = 3; INSERT INTO b VALUES (1, NULL); UPDATE b SET t = 't';
		DELETE FROM b; TRUNCATE a, b RESTART IDENTITY; `
	db.Exec(each+"SELECT pg_logical_emit_message(true, 'p', '\\x6100ff'::bytea)", "SELECT pg_logical_emit_message(false, 'p', 'alone')",
		"BEGIN; "+fmt.Sprintf(many, 1000)+each+"SAVEPOINT s; "+fmt.Sprintf(many, 2000)+"ROLLBACK TO s; SET LOCAL synchronous_commit = on; COMMIT")
	conn := db.Conn(t.Context())
	if _, err := conn.Exec(t.Context(), "SET logical_decoding_work_mem = '64kB'"); err != nil {
		t.Fatal(err)
	}
	rows, _ := conn.Query(t.Context(), `SELECT data FROM pg_logical_slot_peek_binary_changes(current_database(), NULL, NULL,
		'publication_names', 'p', 'messages', 'true', 'proto_version', $1, 'streaming', $2)`, fmt.Sprint(protocol), fmt.Sprint(protocol == 2))
	messages, err := pgx.CollectRows(rows, pgx.RowTo[[]byte])
	if err != nil {
		t.Fatal(err)
	}
	return messages
}

// throughSpool returns a message of a block as the commit reads it from the spool, and its (sub)transaction.
func throughSpool(dir string, b []byte) (_ []byte, xid uint32, err error) {
	s := &streamed{to: newTestAssembler(1, 1, nil), space: spoolSpace{dir: dir, limit: 1 << 30}, open: map[uint32]*streamedTransaction{}}
	defer s.close()
	if err := s.start(1, true); err != nil {
		return nil, 0, err
	}
	if err := s.inBlock(context.Background(), b, 0); err != nil {
		return nil, 0, err
	}
	record, _, err := s.block.spool.read(0)
	if err != nil {
		return nil, 0, err
	}
	return slices.Clone(record[recordHeader:]), binary.BigEndian.Uint32(record[8:]), nil
}

// ownFields returns what this package reads from a message.
func ownFields(dir string, b []byte, inBlock bool) (_ []any, err error) {
	var xid uint32
	if inBlock {
		if b, xid, err = throughSpool(dir, b); err != nil {
			return nil, err
		}
	}
	var m message
	if err := decodeMessage(b, &m); err != nil {
		return nil, err
	}
	switch at := microsToTime(m.micros).UnixNano(); m.kind {
	case kindBegin, kindCommit, kindStreamCommit:
		return []any{m.xid, m.lsn, m.endLSN, at}, nil
	case kindStreamStart, kindStreamAbort:
		return []any{m.xid, m.subXID, m.first}, nil
	case kindMessage:
		return []any{m.transactional, m.lsn, m.prefix, m.content}, nil
	case kindTruncate:
		return []any{xid, m.relations}, nil
	case kindRelation:
		r, err := decodeRelation(m.definition)
		return []any{xid, r}, err
	}
	return []any{xid, m.relation, m.before.Values(nil), m.after.Values(nil)}, nil
}

// libraryFields returns the same fields as pglogrepl reads them. Outside a block, ParseV2 is the parser of protocol 1.
func libraryFields(b []byte, inBlock bool) ([]any, error) {
	parsed, err := pglogrepl.ParseV2(b, inBlock)
	values := func(tuple *pglogrepl.TupleData) (all []row.Value) {
		for _, c := range cmp.Or(tuple, new(pglogrepl.TupleData)).Columns {
			all = append(all, row.Value{Kind: row.Kind(c.DataType), Text: c.Data})
		}
		return all
	}
	switch m := parsed.(type) {
	case *pglogrepl.BeginMessage:
		return []any{m.Xid, m.FinalLSN, pglogrepl.LSN(0), m.CommitTime.UnixNano()}, nil
	case *pglogrepl.CommitMessage:
		return []any{0, m.CommitLSN, m.TransactionEndLSN, m.CommitTime.UnixNano()}, nil
	case *pglogrepl.StreamCommitMessageV2:
		return []any{m.Xid, m.CommitLSN, m.TransactionEndLSN, m.CommitTime.UnixNano()}, nil
	case *pglogrepl.StreamStartMessageV2:
		return []any{m.Xid, 0, m.FirstSegment != 0}, nil
	case *pglogrepl.StreamAbortMessageV2:
		return []any{m.Xid, m.SubXid, false}, nil
	case *pglogrepl.LogicalDecodingMessageV2:
		return []any{m.Transactional, m.LSN, []byte(m.Prefix), m.Content}, nil
	case *pglogrepl.TruncateMessageV2:
		return []any{m.Xid, uint32s(0, m.RelationIDs...)[1:]}, nil
	case *pglogrepl.RelationMessageV2:
		r := relation{oid: m.RelationID, namespace: cmp.Or(m.Namespace, "pg_catalog"), name: m.RelationName, identity: m.ReplicaIdentity}
		for _, c := range m.Columns {
			r.columns = append(r.columns, relationColumn{c.Name, c.Flags&1 != 0, c.DataType, c.TypeModifier})
		}
		return []any{m.Xid, r}, nil
	case *pglogrepl.InsertMessageV2:
		return []any{m.Xid, m.RelationID, values(nil), values(m.Tuple)}, nil
	case *pglogrepl.UpdateMessageV2:
		return []any{m.Xid, m.RelationID, values(m.OldTuple), values(m.NewTuple)}, nil
	case *pglogrepl.DeleteMessageV2:
		return []any{m.Xid, m.RelationID, values(m.OldTuple), values(nil)}, nil
	}
	return nil, err
}

// compareParsers fails the test if both parsers accept a message and read it differently. It returns a refusal.
func compareParsers(t *testing.T, dir string, b []byte, inBlock bool) error {
	if len(b) == 0 || b[0] == kindOrigin || b[0] == kindType || b[0] == kindStreamStop { // no field of these is used
		return nil
	}
	got, err := ownFields(dir, b, inBlock)
	if err != nil {
		return err // pglogrepl may panic
	}
	want, err := libraryFields(b, inBlock)
	if err == nil && fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%.200q is %.200s, and for pglogrepl %.200s", b, fmt.Sprint(got), fmt.Sprint(want))
	}
	return err
}

func TestDecoderAgreesWithPglogrepl(t *testing.T) {
	for protocol, kinds := range map[int]string{1: "B C D I M R T U Y", 2: "A B C D I M R S SD SE SI SR ST SU SY T U Y c"} {
		var seen []string
		dir, block := t.TempDir(), ""
		for _, b := range recordStream(t, protocol) {
			if err := compareParsers(t, dir, b, block != ""); err != nil {
				t.Errorf("%.200q: %v", b, err)
			}
			switch seen = append(seen, block+string(b[:1])); b[0] {
			case kindStreamStart:
				block = "S"
			case kindStreamStop:
				block = ""
			}
		}
		for kind := range strings.FieldsSeq(kinds) {
			if !slices.Contains(seen, kind) {
				t.Errorf("the stream of protocol %d has no message %s", protocol, kind)
			}
		}
	}
}

func FuzzDecoderAgreesWithPglogrepl(f *testing.F) {
	for _, b := range append(seeds(), blockOf(5)[0], streamCommitOf(5, 20), uint32s(kindStreamAbort, 5, 6)) {
		if f.Add(b, false); len(b) > 0 {
			f.Add(append(uint32s(b[0], 5), b[1:]...), true)
		}
	}
	dir := f.TempDir()
	f.Fuzz(func(t *testing.T, b []byte, inBlock bool) {
		if len(b) > 1 && b[0] == kindMessage && b[1] > 1 { // flags that Postgres does not define
			return
		}
		_ = compareParsers(t, dir, b, inBlock) // pglogrepl refuses some valid messages, such as rows without columns
	})
}

// BenchmarkParsers reads an insert of six columns.
func BenchmarkParsers(b *testing.B) {
	insert := insertMessage(1, text("123456", "some words of ordinary length", "2026-11-20 23:04:12+00", "NULL", "99.95", "t"))
	var m message
	for name, parse := range map[string]func() error{
		"own":       func() error { return decodeMessage(insert, &m) },
		"pglogrepl": func() error { _, err := pglogrepl.Parse(insert); return err },
	} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if err := parse(); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
