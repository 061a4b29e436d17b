package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
)

// measureRebuild rebuilds the joined view while it is read and changed. Meanwhile it measures the time from a change
// until it can be read. It also measures raw requests during the same traffic.
func measureRebuild(ctx context.Context, r *round) ([]sample, error) {
	samples, err := r.rawOrders(ctx)
	if err != nil {
		return nil, err
	}
	d, err := r.ordersIn(ctx, sinkElasticsearch)
	if err != nil {
		return samples, err
	}
	before, err := d.rawBesideTraffic(ctx)
	if err != nil {
		return samples, err
	}
	var p phase
	live, err := d.besideTraffic(ctx, "rebuild item update", func() (err error) {
		p, err = d.rebuild(ctx)
		return err
	})
	if err != nil {
		return samples, err
	}
	s := p.sample("rebuild", "joined documents, from the request until readers see the new generation; mixed transactions")
	s.Sink, s.Apart, s.Documents = orders.Name, true, p.Operations
	after, err := d.rawBesideTraffic(ctx)
	if err != nil {
		return samples, err
	}
	return append(samples, bothBesideTraffic(before, after), s, live), d.compareAll(ctx)
}

// rawWritersInTraffic is the number of concurrent writers during traffic. A build of a generation has the same number.
const rawWritersInTraffic = 2

// rawBesideTraffic writes the same documents directly to Elasticsearch, during the traffic that a rebuild has. This is
// the limit of a rebuild.
func (d *ordersDaemon) rawBesideTraffic(ctx context.Context) (p phase, err error) {
	_, err = d.besideTraffic(ctx, "", func() error {
		report, err := d.worker(ctx, "bulk", task{
			Source: d.database.url, Elasticsearch: d.stack.Elasticsearch(), Prefix: d.prefix + "raw-busy-",
			Kind: bulkNew, Operations: d.options.orders, Writers: rawWritersInTraffic, Subject: orders,
		})
		if err == nil {
			p = report.Phases[0]
		}
		return err
	})
	return p, err
}

// bothBesideTraffic joins the raw requests before and after a rebuild into one line. Elasticsearch becomes faster while
// it compiles its code and merges files, so the later measurement has an advantage. With both, the comparison is fair.
func bothBesideTraffic(before, after phase) sample {
	both := after
	both.add(before)
	both.PeakBytes = max(after.PeakBytes, before.PeakBytes)
	both.DiskBytes += before.DiskBytes
	s := both.sample("orders bulk in traffic", fmt.Sprintf("raw requests beside the same transactions, before and after the rebuild; %d writers", rawWritersInTraffic))
	s.Sink, s.Apart, s.Documents = orders.Name, true, both.Operations
	return s
}

// besideTraffic measures changes of items in mixed traffic while work runs.
func (d *ordersDaemon) besideTraffic(ctx context.Context, name string, work func() error) (sample, error) {
	done, ended := make(chan struct{}), make(chan error, 1)
	go func() {
		defer close(done)
		ended <- work()
	}()
	s, err := d.itemUpdates(ctx, name, done)
	return s, errors.Join(err, <-ended)
}

// rebuild starts a rebuild of the view and waits until it has ended.
func (d *ordersDaemon) rebuild(ctx context.Context) (p phase, err error) {
	watch, err := d.watch()
	if err != nil {
		return p, err
	}
	url := d.base + "/v1/views/" + orders.Name + "/rebuild"
	if answer, code, err := exchange(ctx, http.MethodPost, url, nil); err != nil || code != http.StatusAccepted {
		return p, refused("start a rebuild", answer, code, err)
	}
	for {
		var job struct{ State string }
		answer, err := fetchJSON(ctx, "ask for the rebuild", url, &job)
		if err != nil {
			return p, err
		}
		switch job.State {
		case "done":
			return watch.stop(d.options.orders)
		case "failed":
			return p, fmt.Errorf("the rebuild failed: %s", answer)
		}
		if err := backoff.Sleep(ctx, 50*time.Millisecond); err != nil {
			return p, err
		}
	}
}
