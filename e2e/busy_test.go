package e2e

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/testing/faults"
)

// busyRate is the rate of traffic that keeps the daemon busy but does not overload it, in transactions per second. It
// is fullRate on a fast machine, and proportionally lower on a slower one.
var busyRate = sync.OnceValue(func() int {
	least := time.Hour
	for range 10 {
		least = min(least, sortRows())
	}
	rate := min(fullRate, int(fullRate*fastMachine/least))
	return max(rate, fullRate/10)
})

// roomForLong is how much time go test must have left when a long test begins. Such a test takes up to three minutes,
// and others follow.
const roomForLong = 5 * time.Minute

// long begins a test that takes minutes, in parallel with others. The test is skipped on a machine that is much too
// slow for fullRate, unless heavy faults are requested. It is also skipped if go test has too little time left.
func long(t *testing.T) {
	t.Helper()
	if !testing.Short() && busyRate() < fullRate*2/5 && !faults.Heavy() {
		t.Skipf("takes minutes on this machine, which is slow (%d of %d transactions/s): set %s=all", busyRate(), fullRate, faults.VariableSize)
	}
	t.Parallel()
	inTime(t, roomForLong)
}

// roomForAny is the same for every other test that starts a daemon. Few take more than a minute, and none takes two on
// a busy machine.
const roomForAny = 150 * time.Second

// inTime skips a test if go test has too little time left. The timeout would end all other tests, too.
func inTime(t *testing.T, room time.Duration) {
	t.Helper()
	if end, limited := t.Deadline(); limited && time.Until(end) < room {
		t.Skipf("go test ends in %v: give it -timeout 20m", time.Until(end).Round(time.Second))
	}
}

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
