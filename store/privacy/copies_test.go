package privacy_test

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/store/privacy"
	"github.com/lanternist/lanternist/test/filescan"
)

// onlyTable is a catalog with one definition of one table.
type onlyTable struct{ table *row.Schema }

func (o onlyTable) Schema(id uint32) (*row.Schema, bool) { return o.table, id == o.table.ID }

func (o onlyTable) Versions(uint32) []*row.Schema { return []*row.Schema{o.table} }

// The index of a join has the values of its column in its keys, and Pebble's manifest has some of these keys.
func TestSealedCopyHasNoPersonalJoinValues(t *testing.T) {
	ctx, dir, tables := t.Context(), t.TempDir(), onlyTable{customers}
	must := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	filesWith := func(secret string) []string {
		return filescan.Find(t, dir, func(data []byte) bool { return bytes.Contains(data, []byte(secret)) })
	}
	domain := rand.Text()
	var rows []row.Row
	noise := make([]byte, 16<<10)
	for i := range 200 { // the index fills several files, so that some begin or end with one of its keys
		_, err := rand.Read(noise)
		must(err)
		rows = append(rows, row.New(text(fmt.Sprintf("%03d", i)), text("Ann"), text("AT"), text(fmt.Sprintf("%x@%s", noise, domain))))
	}
	m, err := mirror.Open(mirror.Config{Dir: dir, Erasable: true}, tables, slog.New(slog.DiscardHandler))
	must(err)
	must(m.StartLoad(customers, make([]mirror.LoadRange, 1)), m.Load(customers.OID, customers, 1, rows), m.FinishRange(customers.OID, 0, 1, int64(len(rows))))
	m.Advance(1)
	must(m.FinishLoad(ctx, customers.OID))
	must(m.EnsureIndexes(ctx, []mirror.Index{{OID: customers.OID, Columns: []string{"email"}}}), m.Close())
	if len(filesWith(domain)) == 0 {
		t.Fatal("the addresses are not found before the copy is sealed")
	}

	copies := privacy.Copies{Sealer: privacy.NewSealer(rules, openKeys(t), tables), Tables: tables}
	_, err = copies.Seal(ctx, dir)
	must(err)
	if files := filesWith(domain); len(files) > 0 {
		t.Errorf("an address is still in %v", files)
	}
}
