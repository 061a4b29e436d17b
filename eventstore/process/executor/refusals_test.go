package executor

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore/process"
)

// An event that no instance can take is refused, and counts when it is offered again after there is room.
func TestNoEventIsDropped(t *testing.T) {
	const counting = "counting: {on: {item: {set: {n: state.n + 1}}, never: {to: completed}}}"
	for _, c := range []struct {
		name, keys    string
		before, after []string // the events around the items
	}{
		{"early", "early: 1h, states: {" + counting + "}", nil, []string{"begun"}},
		{"later", "states: {first: {on: {next: {to: counting}}}, " + counting + "}", []string{"begun"}, []string{"next"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newRig(t, "{process: p, start: begun, key: data.id, columns: {n: bigint}, "+c.keys+"}")
			var all []event.Envelope
			add := func(key string, types ...string) {
				for _, typ := range types {
					all = append(all, event.Envelope{
						ID: fmt.Sprint(len(all)), Type: typ, Time: time.Now(), Data: fmt.Appendf(nil, `{"id": %s, "n": 0}`, key),
						Place: event.Place{Offset: event.Offset(len(all) + 1)},
					})
				}
			}
			add("1", slices.Concat(c.before, slices.Repeat([]string{"item"}, maxEarly+1), c.after)...)
			add(`"`+strings.Repeat("k", maxKey+1)+`"`, "begun")
			add("null", "begun")
			refused, err := r.deciders[0].Offer(t.Context(), all)
			r.must(err)
			var got []string
			for _, one := range refused {
				got = append(got, one.EventID)
			}
			lastItem := len(c.before) + maxEarly
			if want := []string{all[len(all)-2].ID, all[len(all)-1].ID, all[lastItem].ID}; !slices.Equal(got, want) {
				t.Fatalf("refused %v, want %v", refused, want)
			}
			if refused, err = r.deciders[0].Offer(t.Context(), all[:lastItem+1]); err != nil || refused != nil {
				t.Fatal(refused, err)
			}
			if n := string(r.is("1", "counting", process.Running).Columns["n"]); n != "101" {
				t.Errorf("%s items are counted, want 101", n)
			}
		})
	}
}
