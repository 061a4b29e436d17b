package clustertest

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/journaltest"
)

func (s *suite) fill(log journal.Log, from, to uint64) {
	s.Helper()
	for sequence := from; sequence <= to; sequence++ {
		s.must(log.Append(s.Context(), sequence, journaltest.Entry(sequence)))
	}
}

// holds fails the test unless a log has exactly the entries first to last. It reads them in both directions.
func (s *suite) holds(log journal.Log, first, last uint64) {
	s.Helper()
	var sequences []uint64
	for sequence := last + 1; sequence+1 >= first && sequence > 0; sequence-- {
		sequences = append(sequences, sequence)
	}
	for _, sequence := range slices.Concat(sequences, slices.Sorted(slices.Values(sequences))) {
		entry, err := log.Read(s.Context(), sequence)
		if sequence < first || sequence > last {
			s.refused(fmt.Sprint("read ", sequence), err, journal.ErrNotFound)
		} else if err != nil || !bytes.Equal(entry, journaltest.Entry(sequence)) {
			s.Fatalf("entry %d is not what was appended (%d bytes, %v)", sequence, len(entry), err)
		}
	}
	if gotFirst, gotLast, err := log.Bounds(s.Context()); err != nil || gotFirst != first || gotLast != last {
		s.Fatalf("bounds are %d-%d, %v; want %d-%d", gotFirst, gotLast, err, first, last)
	}
}

func logIsFollowed(s *suite) {
	reader := s.log(s.b, cluster.ReadOnly)
	writer := s.log(s.a, s.take(s.a, cluster.Source))
	s.holds(reader, 0, 0)
	s.fill(writer, 5, 10)
	s.holds(reader, 5, 10)
	s.must(writer.Trim(s.Context(), 8))
	s.fill(writer, 11, 12)
	s.holds(reader, 8, 12)

	s.refused("append of a reader", reader.Append(s.Context(), 13, []byte("a")), cluster.ErrNoDuty)
	s.refused("trim of a reader", reader.Trim(s.Context(), 12), cluster.ErrNoDuty)
	view := s.log(s.b, s.take(s.b, cluster.ViewDuty("v")))
	s.refused("append of a view", view.Append(s.Context(), 13, []byte("a")), cluster.ErrNoDuty)
	s.fill(writer, 13, 13)
	s.holds(reader, 8, 13)
}

// logIsFenced: Swap alone fences the log, also an empty one, and also when it only releases the duty.
func logIsFenced(s *suite) {
	ctx := s.Context()
	old := s.log(s.a, s.take(s.a, cluster.Source))
	fence := s.take(s.b, cluster.Source)
	s.refused("first append", old.Append(ctx, 1, []byte("old")), cluster.ErrFenced)

	log := s.log(s.b, fence)
	s.fill(log, 1, 3)
	s.must(s.a.Swap(ctx, fence(), cluster.Duty{Name: cluster.Source, Term: fence().Term + 1}))
	s.refused("trim", log.Trim(ctx, 3), cluster.ErrFenced)
	s.refused("append", log.Append(ctx, 4, journaltest.Entry(4)), cluster.ErrFenced)

	// A log that is opened late with an old term neither writes nor disturbs the holder.
	current := s.log(s.a, s.take(s.a, cluster.Source))
	late, err := s.b.Log(ctx, fence)
	if err == nil {
		s.closeLater(late.Close)
		err = late.Append(ctx, 4, []byte("old"))
	}
	s.refused("log of an old term", err, cluster.ErrFenced)
	s.fill(current, 4, 5)
	s.holds(current, 1, 5)
}

// logOverManyTerms: terms leave no trace in the sequences. One log stays open while its fence changes.
func logOverManyTerms(s *suite) {
	fence := cluster.Fence(cluster.ReadOnly)
	reader, writer := s.log(s.b, cluster.ReadOnly), s.log(s.a, func() cluster.Duty { return fence() })
	last := uint64(100)
	for _, entries := range []uint64{3, 0, 0, 1, 4, 0, 2, 1, 0} {
		fence = s.take(s.a, cluster.Source)
		s.fill(writer, last+1, last+entries)
		last += entries
		s.holds(reader, 101, last)
	}
	for _, before := range []uint64{102, 104, 105, 110, 200} {
		s.must(writer.Trim(s.Context(), before))
		s.holds(reader, min(before, last), last)
		s.holds(s.log(s.b, cluster.ReadOnly), min(before, last), last)
	}
	s.fill(writer, last+1, last+2)
	s.holds(reader, last, last+2)
}

// busyWritersAreFenced: nothing of the old term is stored after Swap has returned.
func busyWritersAreFenced(s *suite) {
	ctx := s.Context()
	reader, entries := s.control(s.b, cluster.ReadOnly), s.log(s.b, cluster.ReadOnly)
	state := func() (last uint64, text string) {
		_, last, err := entries.Bounds(ctx)
		x, _, xErr := reader.Get(ctx, "x")
		y, _, yErr := reader.Get(ctx, "y")
		s.must(errors.Join(err, xErr, yErr))
		if !bytes.Equal(x, y) {
			s.Fatalf("a batch was stored in part: x is %s, y is %s", x, y)
		}
		return last, fmt.Sprintf("entry %d, batch %s", last, x)
	}
	for range 10 {
		fence := s.take(s.a, cluster.Source)
		store, log := s.control(s.a, fence), s.log(s.a, fence)
		last, _ := state()
		appends := s.keepWriting(func(n uint64) error { return log.Append(ctx, last+n, journaltest.Entry(last+n)) })
		changes := s.keepWriting(func(n uint64) error {
			value := fmt.Append(nil, fence().Term, "/", n)
			return control.Apply(ctx, store, control.Op{Key: "x", Value: value}, control.Op{Key: "y", Value: value})
		})
		s.take(s.b, cluster.Source)
		_, swapped := state()
		s.refused("append", <-appends, cluster.ErrFenced)
		s.refused("batch", <-changes, cluster.ErrFenced)
		if _, now := state(); now != swapped {
			s.Fatalf("after the swap the state had %s, and later %s", swapped, now)
		}
	}
}

// keepWriting makes write 1, and then starts a goroutine that continues until the first error.
func (s *suite) keepWriting(write func(n uint64) error) <-chan error {
	s.Helper()
	s.must(write(1))
	ended := make(chan error, 1)
	go func() {
		var err error
		for n := uint64(2); err == nil; n++ {
			err = write(n)
		}
		ended <- err
	}()
	return ended
}
