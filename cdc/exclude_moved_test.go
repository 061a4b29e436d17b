package cdc

import (
	"strings"
	"testing"
)

func TestTablesThatMayHaveBeenRenamedBeforeADump(t *testing.T) {
	columns := func(names string) (o outline) {
		for i, name := range strings.Fields(names) {
			o = append(o, outlineColumn{Number: int16(i + 1), Name: name})
		}
		return o
	}
	users, other := storedName{"public", "users"}, storedName{"public", "other"}
	secret, was := excludedColumn{Number: 2, Names: []string{"pw"}, TableNames: []storedName{users}}, columns("id pw name")
	for now, want := range map[string]int{"id pw name": 1, "id hash name": 1, "id pw title age": 1, "id total day": 0, "id name": 0} {
		tables := map[storedName]outlinedTable{other: {OID: 7, Columns: columns(now)}}
		if got := secret.renamedTables(was, tables); len(got) != want {
			t.Errorf("with the columns %s: %v", now, got)
		}
		tables[users] = outlinedTable{OID: 8, Columns: was}
		if got := secret.renamedTables(was, tables); got != nil {
			t.Errorf("beside the table itself: %v", got)
		}
	}
}
