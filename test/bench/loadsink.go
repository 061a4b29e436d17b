package main

import (
	"context"
	"errors"
	"fmt"
)

// loadMemory is the largest resident memory of a first load, in bytes. More is an error.
const loadMemory = 500 << 20

// loaded is a view of the table that is loaded.
var loaded = itemsOf("loaded", loadTable)

// measureLoadSink measures the daemon from its first start until every document of the table is in its sink and the
// view can be read.
func measureLoadSink(sink string) func(context.Context, *round) ([]sample, error) {
	return func(ctx context.Context, r *round) ([]sample, error) {
		s, err := r.loadView(ctx, sink, "load-"+sink, loaded)
		if err != nil {
			return nil, err
		}
		return []sample{s}, nil
	}
}

// loadView measures the first load of a view whose table has -load-rows rows. name is that of the installation.
func (r *round) loadView(ctx context.Context, sink, name string, what subject) (out sample, err error) {
	d, err := r.install(ctx, sink, name, what)
	if err != nil {
		return out, err
	}
	defer func() { err = errors.Join(err, d.stop()) }()
	var s status
	p, err := d.timeStart(ctx, r.options.loadRows, func(ctx context.Context) (err error) {
		s, err = d.until(ctx, func(s status) bool { return s.Ready })
		return err
	})
	if err != nil {
		return out, err
	}
	if n := s.Projectors[0].Documents; n < r.options.loadRows {
		return out, fmt.Errorf("%d documents were written, the table has %d rows", n, r.options.loadRows)
	}
	out = p.sample(name, "documents, from the daemon's start until the view can be read")
	out.Sink, out.Documents, out.Apart = sink, s.Projectors[0].Documents, true
	return out, p.checkMemory()
}

// checkMemory returns an error if a load used more memory than loadMemory.
func (p phase) checkMemory() error {
	if p.PeakBytes > loadMemory {
		return fmt.Errorf("the load took %d MiB of memory, want at most %d", p.PeakBytes>>20, loadMemory>>20)
	}
	return nil
}
