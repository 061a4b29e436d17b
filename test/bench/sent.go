package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync"
	"time"

	lanternist "github.com/lanternist/lanternist/client"
)

const (
	lineSent = "sent"
	sentRate = 500 // transactions per second
	sentRows = 5000
)

// measureSent measures consumers with a view. Their limits are the same view in Postgres without a consumer.
func measureSent(ctx context.Context, r *round) (samples []sample, err error) {
	var received sync.Map // documents by id
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		var data struct {
			ID       string
			Document json.RawMessage
		}
		if json.NewDecoder(q.Body).Decode(&data) != nil {
			w.WriteHeader(http.StatusBadRequest)
		}
		received.Store(data.ID, string(data.Document))
	}))
	defer receiver.Close()
	few := min(sentRows, r.options.rows)
	for i, line := range []struct {
		name, consumer string
		rows           int
		measure        func(sending, context.Context) (phase, error)
	}{
		{"delay of sink", "", few, sending.delay}, {"delay of webhook", fmt.Sprintf("to: {webhook: %q, mode: binary}", receiver.URL), few, sending.delay},
		{"backlog of sink", "", r.options.rows, sending.backlog}, {"backlog of queue", "queue: {}", r.options.rows, sending.backlog},
	} {
		s := sending{consumer: line.consumer, rows: line.rows, received: &received}
		if err := s.open(ctx, r, fmt.Sprint("bench_sent_", i)); err != nil {
			return nil, err
		}
		p, err := line.measure(s, ctx)
		if err = errors.Join(err, s.stop()); err != nil {
			return nil, fmt.Errorf("%s: %w", line.name, err)
		}
		out := p.sample(line.name, "joined documents, from COMMIT")
		if out.Sink, out.Apart = fmt.Sprint(lineSent, i/2), true; line.consumer == "" {
			out.Limit = "sink"
		}
		samples = append(samples, out)
	}
	return samples, nil
}

// sending is a daemon with a joined view in the source's database.
type sending struct {
	*daemon
	what     subject
	consumer string // YAML for the consumer's target; "" runs the daemon without a consumer
	rows     int
	received *sync.Map
}

func (s *sending) open(ctx context.Context, r *round, schema string) (err error) {
	s.what = thingsOf(schema, 1)
	if s.daemon, err = r.install(ctx, sinkPostgres, schema, s.what); err != nil {
		return err
	}
	section := ""
	if s.consumer != "" {
		s.views, section = 2, fmt.Sprintf("events: {consumers: {copy: {view: %s, %s}}}\n", s.what.Name, s.consumer)
	}
	err = errors.Join(execAll(ctx, r.database.url, fmt.Sprintf(createPairs, schema, 1, s.rows, publication)), s.editConfig(section, "VIEWS_URL", "DATABASE_URL"))
	if err != nil {
		return err
	}
	return s.startReady(ctx)
}

func (s sending) delay(ctx context.Context) (phase, error) {
	to := place{sink: sinkPostgres, url: s.database.url, at: "SELECT _doc::text FROM " + generationTable(s.what) + " WHERE _id = $1"}
	if s.consumer != "" {
		to.find = func(id, mark string) error {
			return lookUntil(ctx, mark, func() (string, error) {
				document, _ := s.received.Load(id)
				return fmt.Sprint(document), nil
			})
		}
		if err := to.find(fmt.Sprint(s.rows), "thing"); err != nil {
			return phase{}, err
		}
	}
	return s.changes(ctx, changes{what: s.what, to: to, keys: s.rows, rate: sentRate})
}

// backlog changes all documents with one transaction.
func (s sending) backlog(ctx context.Context) (phase, error) {
	if err := s.takeAll(ctx); err != nil {
		return phase{}, err
	}
	if err := execAll(ctx, s.database.url, "UPDATE "+s.what.Tables[1]+" SET name = name || '.'"); err != nil {
		return phase{}, err
	}
	return s.timeWork(s.rows, func() error { return s.takeAll(ctx) })
}

// takeAll waits for the sink, or acknowledges a message for each document.
func (s sending) takeAll(ctx context.Context) error {
	if s.consumer == "" {
		return s.awaitAllViews(ctx)
	}
	api, err := lanternist.New(lanternist.Config{URL: s.base})
	for taken := 0; taken < s.rows && err == nil; {
		var messages []lanternist.Message
		if messages, err = api.Queue("copy").Pull(ctx, lanternist.PullOptions{Limit: 1000, Wait: time.Second}); len(messages) > 0 {
			taken, err = taken+len(messages), api.Queue("copy").Ack(ctx, messages...)
		}
	}
	return err
}
