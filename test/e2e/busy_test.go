package e2e

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/lanternist/lanternist/test/testplan"
)

// busyRate is the rate of traffic that keeps the daemon busy but does not overload it, in transactions per second. It
// is fullRate on a fast machine, and proportionally lower on a slower one. Below full size it is at most lightRate.
var busyRate = sync.OnceValue(func() int {
	least := time.Hour
	for range 10 {
		least = min(least, sortRows())
	}
	rate := min(fullRate, int(fullRate*fastMachine/least))
	return min(max(rate, fullRate/10), testplan.Size(lightRate, fullRate))
})

// lightRate puts several transactions into each step of a test, and leaves processor time for the other tests.
const lightRate = 50

// fastMachine is the duration of sortRows on a machine that can keep up with fullRate.
const fastMachine = 50 * time.Millisecond

// sortRows allocates and compares, like much of the daemon's work. It returns how long that took.
func sortRows() time.Duration {
	type row struct{ key string }
	random := rand.New(rand.NewPCG(1, 2))
	start := time.Now()
	rows := make([]*row, 100_000)
	for i := range rows {
		rows[i] = &row{strconv.FormatUint(random.Uint64(), 36)}
	}
	slices.SortFunc(rows, func(a, b *row) int { return cmp.Compare(a.key, b.key) })
	return time.Since(start)
}
