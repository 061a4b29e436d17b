package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/jackc/pglogrepl"
)

// relayCounts are the numbers of relays that send at the same time.
var relayCounts = []int{1, 20}

const (
	lineRelays = "relays" // name of the workload
	outbox     = "public.bench_outbox"
	// idleTable is the empty table of the view that every daemon needs.
	idleTable = "public.bench_idle"
	// relayTypes is the number of event types in the outbox. Each of several relays sends its share of them.
	relayTypes = 20
	// relayBegins is the text that the daemon logs when the first relay begins to read the journal.
	relayBegins = `msg="projector begins"`
)

// insertEvent adds the event of a number, $1. Ten orders are open at the same time, and each has four events.
const insertEvent = `INSERT INTO ` + outbox + ` SELECT md5($1::text)::uuid, 'order', ($1 / 40 * 10 + $1 % 10)::text, format('bench.t%s', $1 % 20),
	jsonb_build_object('number', $1, 'order_id', $1 / 40 * 10 + $1 % 10, 'status', bench_status($1), 'total', $1 % 100000 / 100.0, 'note', bench_note($1))`

// fillRelays creates the outbox.
func fillRelays(ctx context.Context, r *round) error {
	return execAll(ctx, r.database.url,
		"CREATE TABLE "+outbox+" (id uuid PRIMARY KEY, aggregatetype text, aggregateid text, type text, payload jsonb)",
		"CREATE TABLE "+idleTable+" (LIKE "+table+" INCLUDING ALL)",
		"ALTER PUBLICATION "+publication+" ADD TABLE "+outbox+", "+idleTable)
}

// measureRelays measures how fast relays send the events of a journal to each broker. The limit is a producer that uses
// the same client library and sends the same messages. It is measured directly before.
func measureRelays(ctx context.Context, r *round) (samples []sample, err error) {
	installed, err := r.install(ctx, sinkRedis, "relays", itemsOf("idle", idleTable))
	if err != nil {
		return nil, err
	}
	d := &relayDaemon{daemon: installed}
	if d.config, err = os.ReadFile(d.configFile()); err != nil {
		return nil, err
	}
	d.config = bytes.Replace(d.config, []byte("tables: ["), []byte("tables: ["+outbox+", "), 1)
	d.config = fmt.Appendf(d.config, "events:\n  outbox: {table: %s}\n  consumers:\n", outbox)
	if err := d.configure(nil); err != nil {
		return nil, err
	}
	if err := d.once(ctx); err != nil { // creates the slot
		return nil, err
	}
	if d.mark, err = r.database.commitEach(ctx, insertEvent, r.options.changes); err != nil {
		return nil, err
	}
	for _, b := range brokers {
		some, err := d.measure(ctx, b)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", b.name, err)
		}
		samples = append(samples, some...)
	}
	return samples, nil
}

// relayDaemon is a daemon whose relays are other ones at each start. They begin with the oldest event.
type relayDaemon struct {
	*daemon
	config []byte        // without consumers
	mark   pglogrepl.LSN // after all events
}

// measure measures the relays to one broker, and before each the limit. A first relay fills a topic, which warms the
// broker up. Each producer reads and checks what the relay before it has sent, and sends that again.
func (d *relayDaemon) measure(ctx context.Context, b broker) (samples []sample, err error) {
	url, stop, err := b.start(ctx, d.round)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, stop()) }()
	sent, senders, n := "bench-first", 1, d.options.changes
	if err := b.create(ctx, url, sent); err != nil {
		return nil, err
	}
	if _, err := d.relay(ctx, b.topic(url, sent), 1); err != nil {
		return nil, err
	}
	for _, count := range relayCounts {
		t := task{Kind: b.name, Broker: url, From: sent, Writers: senders, To: fmt.Sprintf("bench-producer-%d", count), Operations: n}
		sent, senders = fmt.Sprintf("bench-relays-%d", count), count
		if err := errors.Join(b.create(ctx, url, t.To), b.create(ctx, url, sent)); err != nil {
			return nil, err
		}
		made, err := d.worker(ctx, "produce", t)
		if err != nil {
			return nil, err
		}
		p, err := d.relay(ctx, b.topic(url, sent), count)
		if err != nil {
			return nil, err
		}
		samples = append(samples, comparison(b.name, count, made.Phases[0], p)...)
	}
	_, err = d.worker(ctx, "produce", task{Kind: b.name, Broker: url, From: sent, Writers: senders, Operations: n})
	return samples, err
}

// comparison returns the sample of a limit and that of the relays.
func comparison(broker string, relays int, limit, measured phase) []sample {
	name := fmt.Sprintf("%s relays %d", broker, relays)
	raw, out := limit.sample("raw "+name, "events; one producer of the client library"), measured.sample(name, "events out of the journal")
	raw.Raw = "producer"
	raw.Sink, out.Sink, out.Apart = name, name, true
	return []sample{raw, out}
}

// relay starts the daemon with some relays and measures until they have sent all events.
func (d *relayDaemon) relay(ctx context.Context, to string, count int) (p phase, err error) {
	if err := d.configure(d.consumers(count)); err != nil {
		return p, err
	}
	d.views, d.begins, d.env = 1+count, relayBegins, []string{"RELAY_TO=" + to}
	if err := d.start(ctx); err != nil {
		return p, err
	}
	defer func() { err = errors.Join(err, d.stop()) }()
	if err := d.follows(ctx); err != nil {
		return p, err
	}
	return d.timeWork(d.options.changes, func() error {
		_, err := d.until(ctx, func(s status) bool {
			return !slices.ContainsFunc(s.Projectors, func(one projector) bool {
				return strings.HasPrefix(one.Projector, "relay.") && pglogrepl.LSN(one.LSN) < d.mark
			})
		})
		return err
	})
}

// consumers returns the configuration of some relays. Together they send each event once. Their names are new, so that
// they have no checkpoint.
func (d *relayDaemon) consumers(count int) (lines []string) {
	d.stretches++
	for n := range count {
		var types []string
		for i := n; i < relayTypes; i += count {
			types = append(types, fmt.Sprintf("bench.t%d: ", i))
		}
		lines = append(lines, fmt.Sprintf("    r%d-%d: {types: {%s}, from: beginning, to: \"${RELAY_TO}\"}\n", d.stretches, n, strings.Join(types, ", ")))
	}
	return lines
}

// configure writes the configuration of the daemon.
func (d *relayDaemon) configure(consumers []string) error {
	return os.WriteFile(d.configFile(), append(slices.Clip(d.config), strings.Join(consumers, "")...), 0o600)
}
