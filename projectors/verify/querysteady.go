package verify

import (
	"fmt"
	"hash/fnv"
	"slices"
	"sync"
)

// steadyDifferences finds what stays wrong in documents that keep changing. It is safe for concurrent use.
type steadyDifferences struct {
	mu   sync.Mutex
	seen map[suspect][]uint64 // digests of the differences that all observations had
}

// suspect is a document in a sink.
type suspect struct {
	sink int
	id   string
}

// observe returns the fields that have had the same two values in each observation of a wrong document. It reports
// whether there is such a field, or the document was always wrong as a whole in the same way.
func (all *steadyDifferences) observe(of suspect, d Difference) (fields []Field, steady bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	before, known := all.seen[of]
	var now []uint64
	stays := func(parts ...any) bool {
		h := fnv.New64a()
		fmt.Fprintf(h, "%q", parts)
		if known && !slices.Contains(before, h.Sum64()) {
			return false
		}
		now = append(now, h.Sum64())
		return true
	}
	if len(d.Fields) == 0 {
		stays(d.Kind, d.Note)
	}
	fields = slices.DeleteFunc(d.Fields, func(f Field) bool { return !stays(f.Path, string(f.Got), string(f.Want)) })
	all.seen[of] = now
	return fields, len(now) > 0
}
