package search

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

func TestNewLabelsKeepRanks(t *testing.T) {
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	for name, place := range map[string]func(n int) int{
		"first": func(int) int { return 0 }, "last": func(n int) int { return n }, "before the last": func(n int) int { return max(n-1, 0) },
		"anywhere": func(n int) int { return random.IntN(n + 1) },
	} {
		var labels []string
		var stored map[string]string
		for len(labels) < 200 {
			for range 1 + random.IntN(3) {
				labels = slices.Insert(labels, place(len(labels)), strconv.Itoa(len(labels)))
			}
			all, last := rankLabels(stored, labels), ""
			for _, label := range labels {
				if was, ok := stored[label]; ok && was != all[label] || all[label] <= last || all[label] >= unknownRank {
					t.Fatalf("%s: label %s has the rank %q after %q, and had %q", name, label, all[label], last, was)
				}
				last = all[label]
			}
			stored = all
		}
	}
}
