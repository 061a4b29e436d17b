package projectors

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// ErrDifferent is wrapped by the error of a Rebuild if the new generation does not hold what the view's definition
// yields. The error's text lists the differences.
var ErrDifferent = errors.New("the new generation is not what the definition yields")

const (
	verifyBatch = 100     // documents read back at once, at most
	verifyBytes = 1 << 20 // their total size, which only the last one may exceed
	// verifyWeight is the memory needed to compare a document, as a multiple of its size. It covers the composed
	// document, the sink's answer, a copy of the answer, and the decoded form.
	verifyWeight = 8
	verifyShown  = 5 // differences listed in the error
)

// verify compares the number of documents, and a sample of them, with what the definition yields. It takes a snapshot
// of the mirror and runs a round that ends exactly there. Nothing else writes to the generation meanwhile, so traffic
// causes no difference.
func (u *updater) verify(ctx context.Context) error {
	r := u.set
	if r.cfg.VerifySample < 0 {
		return nil
	}
	snapshot, err := r.mirror.Snapshot(ctx)
	if err != nil {
		return fmt.Errorf("take a snapshot: %w", err)
	}
	defer r.closeSnapshot(snapshot)
	if err := u.handleRoundError(ctx, u.runRoundTo(ctx, snapshot.Progress(), snapshot)); err != nil {
		return err
	}
	began := time.Now()
	v := &verification{u: u, snapshot: snapshot, composer: u.def.View.Composer()}
	v.composer.SetContext(ctx)
	v.composer.IgnoreSummaries() // so that the summaries are verified, too
	if err := v.run(ctx); err != nil {
		return err
	}
	if len(v.differences) > 0 {
		return sink.Fatalf("see whether another program writes to the sink; rebuild the view to try again",
			"%w: %s", ErrDifferent, v.text())
	}
	r.log.Info("generation verified", "generation", u.info.Number, "offset", u.position, "documents", v.compared,
		"took", time.Since(began).Round(time.Millisecond))
	return nil
}

// verification is one comparison of a generation with the mirror.
type verification struct {
	u        *updater
	snapshot *mirror.Snapshot
	composer *views.Composer

	rows     int64 // of the root table
	compared int64
	// differences has the first verifyShown differences; more counts the others.
	differences []string
	more        int
}

func (v *verification) run(ctx context.Context) error {
	// Counting makes Elasticsearch refresh, so the reads after it cost less.
	count, known, err := v.count(ctx)
	if err != nil {
		return err
	}
	if err := v.sample(ctx); err != nil {
		return err
	}
	if known {
		v.compareCount(count)
	}
	return nil
}

func (v *verification) count(ctx context.Context) (count int64, known bool, err error) {
	err = v.u.set.ask(ctx, "count documents", func() (err error) {
		count, known, err = v.u.generation.Count(ctx)
		return err
	})
	return count, known, err
}

// compareCount compares the number of documents with the number of root rows. A row that a where clause excludes, or
// whose document is a dead letter, may have no document.
func (v *verification) compareCount(count int64) {
	parked := int64(v.u.set.letters.Unwritten(v.u.letters.name).Count)
	fewest := v.rows - parked
	if v.u.def.View.Filtered() {
		fewest = 0
	}
	switch {
	case count > v.rows:
		v.differs("it holds %d documents, there are %d rows", count, v.rows)
	case count < fewest:
		v.differs("it holds %d documents, it should hold %d", count, fewest)
	}
}

// sample compares documents at equal distances in the order of keys, beginning at a random one.
func (v *verification) sample(ctx context.Context) error {
	view := v.u.def.View
	about, err := view.Estimate(v.snapshot)
	if err != nil {
		return err
	}
	stride := max(1, about/int64(v.u.set.cfg.VerifySample))
	next := rand.Int64N(stride)
	var keys [][]byte
	err = view.Keys(v.snapshot, func(key []byte, _ mirror.Record) error {
		if v.u.skips(key) {
			return nil
		}
		if v.rows++; v.rows-1 != next {
			return nil
		}
		next += stride
		if keys = append(keys, append([]byte(nil), key...)); len(keys) < verifyBatch {
			return nil
		}
		err := v.compare(ctx, keys)
		keys = keys[:0]
		return err
	})
	if err == nil {
		err = v.compare(ctx, keys)
	}
	if err != nil {
		return fmt.Errorf("compare documents of view %s: %w", view.Name(), err)
	}
	return nil
}

// compare reads documents back, a few at a time.
func (v *verification) compare(ctx context.Context, keys [][]byte) error {
	if len(keys) == 0 {
		return context.Cause(ctx)
	}
	known := &v.u.set.documentSizes
	most := min(known.expect(len(keys)), verifyBytes+known.largest.Load())
	held, err := v.u.set.cfg.Memory.documents.reserve(ctx, verifyWeight*most)
	if err != nil {
		return err
	}
	defer held.release()
	defer v.composer.Reset()
	var ids []string
	var want [][]byte
	bytes := 0
	for _, key := range keys {
		id := v.u.def.View.ID(key)
		_, parked, err := v.u.set.letters.Failed(ctx, v.u.letters.name, id)
		if err != nil {
			return err
		}
		if parked {
			continue
		}
		document, err := v.composer.Compose(v.snapshot, key)
		if err != nil {
			return fmt.Errorf("compose %s: %w", id, err)
		}
		ids, want = append(ids, id), append(want, document.Body)
		if bytes += len(document.Body); bytes < verifyBytes {
			continue
		}
		if err := v.readBack(ctx, ids, want); err != nil {
			return err
		}
		v.composer.Reset()
		ids, want, bytes = ids[:0], want[:0], 0
	}
	return v.readBack(ctx, ids, want)
}

// readBack compares documents with what the sink holds.
func (v *verification) readBack(ctx context.Context, ids []string, want [][]byte) error {
	if len(ids) == 0 {
		return nil
	}
	held, err := v.u.set.readBack(ctx, v.u.generation, ids)
	if err != nil {
		return err
	}
	for i, id := range ids {
		v.compareOne(id, held[i], want[i])
	}
	return nil
}

func (v *verification) compareOne(id string, held sink.Held, want []byte) {
	v.compared++
	switch CompareBodies(held.Body, want, AsJSON) {
	case Missing:
		if !held.Expired {
			v.differs("document %s is missing", id)
		}
	case Extra:
		v.differs("document %s should not be there", id)
	case Different:
		first := jsonscan.Diff(held.Body, want)[0]
		v.differs("document %s has %.100s at %q, it should have %.100s", id, orNothing(first.Got), first.Path, orNothing(first.Want))
	}
}

func orNothing(text []byte) []byte {
	if text == nil {
		return []byte("nothing")
	}
	return text
}

func (v *verification) differs(format string, args ...any) {
	if len(v.differences) == verifyShown {
		v.more++
		return
	}
	v.differences = append(v.differences, fmt.Sprintf(format, args...))
}

func (v *verification) text() string {
	text := strings.Join(v.differences, "; ")
	if v.more > 0 {
		text += fmt.Sprintf("; and %d more", v.more)
	}
	return fmt.Sprintf("%s (%d documents looked at)", text, v.compared)
}
