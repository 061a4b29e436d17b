package segments

import (
	"log/slog"
	"os"
	"slices"
	"testing"

	"go.uber.org/goleak"

	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/journaltest"
)

// TestBoundsAreOfOneMoment appends and trims entries between any two calls that bounds makes.
func TestBoundsAreOfOneMoment(t *testing.T) {
	for changed := range 6 { // before this question
		first, last, asked := uint64(0), uint64(0), 0
		if changed%2 == 0 {
			first, last = 3, 10
		}
		were := [][2]uint64{{first, last}}
		told := func(which int) func() (uint64, error) {
			return func() (uint64, error) {
				if asked++; asked > changed && asked <= changed+2 { // twice
					first, last = last+5, last+9
					were = append(were, [2]uint64{first, last})
				}
				return were[len(were)-1][which], nil
			}
		}
		gotFirst, gotLast, err := bounds(told(0), told(1))
		if err != nil || !slices.Contains(were, [2]uint64{gotFirst, gotLast}) {
			t.Errorf("changed before question %d: %d to %d, which is none of %d, %v", changed+1, gotFirst, gotLast, were, err)
		}
	}
}

func TestMain(m *testing.M) {
	if os.Getenv(crashDir) != "" {
		crashWriter()
		return
	}
	if os.Getenv(growDir) != "" {
		growWriter()
		return
	}
	goleak.VerifyTestMain(m)
}

func TestConformance(t *testing.T) {
	for name, size := range map[string]int{"default segments": 0, "small segments": 16 << 10} {
		t.Run(name, func(t *testing.T) {
			journaltest.Run(t, func(_ *testing.T, home string) (journal.Log, error) {
				log, err := Open(home, Config{SegmentSize: size}, slog.New(slog.DiscardHandler))
				if err != nil {
					return nil, err
				}
				return log, nil
			})
		})
	}
}
