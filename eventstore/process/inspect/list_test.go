package inspect

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore/process"
)

// TestPages reads instances with equal times in pages of every size, in both directions.
func TestPages(t *testing.T) {
	const count = 23
	var want []string
	for n := range count {
		want = append(want, fmt.Sprintf("a_%02d", n))
	}
	for size := range 2 * (count + 1) {
		f := Filter{Limit: 1 + size/2, Newest: size%2 == 1}
		var got []string
		for more := true; more; more = f.Cursor != "" {
			p, err := newPager(f)
			if err != nil {
				t.Fatal(err)
			}
			for i := range count {
				n := i * 7 % count
				p.add(InstanceRow{Key: want[n], Since: time.UnixMicro(int64(n / 4))})
			}
			for _, r := range p.page().Instances {
				got = append(got, r.Key)
			}
			f.Cursor = p.page().Next
		}
		if f.Newest {
			slices.Reverse(got)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%+v: %v", f, got)
		}
	}
}

func TestStuckIncludesOverdue(t *testing.T) {
	now := time.Now()
	for late, want := range map[time.Duration]bool{-time.Hour: false, time.Second: false, time.Hour: true} {
		r := InstanceRow{Status: process.Running, Due: new(now.Add(-late))}
		r.setOverdue(now)
		if got := (&Filter{Status: process.Stuck}).matches(&r); got != want {
			t.Errorf("%s after its timer: %t", late, got)
		}
	}
}

func TestControlCharactersAreQuoted(t *testing.T) {
	var out strings.Builder
	page := InstancePage{Instances: []InstanceRow{{Key: "a\tb", Reason: "\x1b[2J\n"}}}
	if err := page.Print(&out); err != nil || !strings.Contains(out.String(), `"\x1b[2J\n"`) || strings.Count(out.String(), "\n") != 2 {
		t.Errorf("%q, %v", out.String(), err)
	}
}
