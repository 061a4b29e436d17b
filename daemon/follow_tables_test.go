package daemon_test

import (
	"fmt"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/internal/row"
)

func TestFollowTables(t *testing.T) {
	former := follow.Tables{
		"public.a":    {Namespace: "public", Name: "a", OID: 1, Last: "public.b"},
		"public.b":    {Namespace: "public", Name: "b", OID: 2, Last: "public.b"},
		"public.gone": {Namespace: "public", Name: "gone", OID: 3, Last: "public.gone"},
		"public.kept": {Namespace: "public", Name: "kept", OID: 4, Last: "public.kept"},
		"t_1.o":       {Namespace: "t_1", Name: "o", OID: 5, Last: "t_1.o"},
	}
	existing := []*row.Schema{
		{OID: 2, Namespace: "other", Name: "c"}, {OID: 6, Namespace: "public", Name: "kept"}, {OID: 5, Namespace: "archive", Name: "o"},
		{OID: 7, Namespace: "public", Name: "secrets"}, {OID: 8, Namespace: "u_1", Name: "o"}, {OID: 9, Namespace: "public", Name: "needed"},
	}
	for entry, want := range map[string]string{
		"public.a":    `["other"."c" public.kept] 1`,
		"public.gone": `[public.kept] 1`,
		"public.typo": `[public.typo public.kept] 0`,
		"t_*.*":       `[public.kept] 1`,
	} {
		names, differences := former.Current([]string{entry, "public.kept"}, existing)
		if got := fmt.Sprint(names, len(differences)); got != want {
			t.Errorf("%s: got %s, want %s", entry, got, want)
		}
	}
	got := fmt.Sprint(cdc.TableNames(former.Wanted([]string{"public.*", "u_*.*"}, []string{"needed"}, existing)))
	if want := `["public"."kept" "u_1"."o" "public"."needed"]`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
