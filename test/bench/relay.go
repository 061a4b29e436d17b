package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/redis/go-redis/v9"
)

// relayWaiting is the largest number of documents that a relay has received but not begun to write.
const relayWaiting = 10_000

// relay does the least work that is possible between Postgres and a sink. It makes a document of each row that the
// stream updates, and writes all waiting documents in one write after the other. It stores no position, so it cannot
// continue after a restart.
type relay struct {
	stop  context.CancelCauseFunc
	ended chan error
}

// startRelay starts to receive changes of the backlog's table.
func startRelay(ctx context.Context, source, slot string, write func(context.Context, []document) error) (*relay, error) {
	conn, err := connectReplication(ctx, source)
	if err != nil {
		return nil, err
	}
	_, err = pglogrepl.CreateReplicationSlot(ctx, conn, slot, "pgoutput", pglogrepl.CreateReplicationSlotOptions{Temporary: true, SnapshotAction: "NOEXPORT_SNAPSHOT"})
	if err == nil {
		err = startReplication(ctx, conn, slot, "proto_version '1'")
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start a relay: %w", err), conn.Close(ctx))
	}
	ctx, stop := context.WithCancelCause(ctx)
	r := &relay{stop: stop, ended: make(chan error, 2)}
	documents := make(chan document, relayWaiting)
	go func() {
		defer close(documents)
		r.ended <- errors.Join(relayReceive(ctx, conn, documents), conn.Close(context.WithoutCancel(ctx)))
	}()
	go func() { r.ended <- relayWrite(ctx, documents, write) }()
	return r, nil
}

// close ends the relay and returns its error, if it had one.
func (r *relay) close() error {
	r.stop(errDone)
	var errs []error
	for range cap(r.ended) {
		if err := <-r.ended; !errors.Is(err, errDone) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

func relayReceive(ctx context.Context, conn *pgconn.PgConn, documents chan<- document) error {
	for {
		message, err := conn.ReceiveMessage(ctx)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil {
			return fmt.Errorf("relay: receive: %w", err)
		}
		data, ok := message.(*pgproto3.CopyData)
		if !ok {
			continue
		}
		switch data.Data[0] {
		case pglogrepl.PrimaryKeepaliveMessageByteID:
			if err := pglogrepl.SendStandbyStatusUpdate(ctx, conn, pglogrepl.StandbyStatusUpdate{WALWritePosition: 1, ClientTime: time.Now()}); err != nil {
				return fmt.Errorf("relay: %w", err)
			}
		case pglogrepl.XLogDataByteID:
			d, ok, err := relayed(data.Data[25:])
			if err != nil {
				return fmt.Errorf("relay: %w", err)
			}
			if ok {
				documents <- d
			}
		}
	}
}

// relayed returns the document of an updated row of the backlog's table. It returns false for other messages.
func relayed(message []byte) (d document, ok bool, err error) {
	if message[0] != 'U' {
		return d, false, nil
	}
	parsed, err := pglogrepl.Parse(message)
	if err != nil {
		return d, false, err
	}
	update, ok := parsed.(*pglogrepl.UpdateMessage)
	if !ok || len(update.NewTuple.Columns) != 6 {
		return d, false, nil
	}
	at := func(i int) []byte { return update.NewTuple.Columns[i].Data }
	return document{id: string(at(0)), body: fmt.Sprintf(`{"id":%s,"customer_id":%s,"status":%q,"amount":%s,"note":%q,"updated_at":"%s:00"}`,
		at(0), at(1), at(2), at(3), at(4), bytes.Replace(at(5), []byte(" "), []byte("T"), 1))}, true, nil
}

// relayWrite writes all waiting documents at once, until the channel is closed.
func relayWrite(ctx context.Context, documents <-chan document, write func(context.Context, []document) error) error {
	for d := range documents {
		some := []document{d}
		for len(documents) > 0 {
			some = append(some, <-documents)
		}
		if err := write(ctx, some); err != nil {
			for range documents { // otherwise the receiver would block forever
			}
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			return fmt.Errorf("relay: %w", err)
		}
	}
	return errDone
}

// relayToRedis writes documents by SET.
func relayToRedis(client *redis.Client, prefix string) func(context.Context, []document) error {
	return func(ctx context.Context, documents []document) error {
		p := client.Pipeline()
		for _, d := range documents {
			p.Set(ctx, prefix+d.id, d.body, 0)
		}
		_, err := p.Exec(ctx)
		return err
	}
}

// relayToElasticsearch writes documents by bulk requests.
func relayToElasticsearch(index string) func(context.Context, []document) error {
	return func(ctx context.Context, documents []document) error {
		var body []byte
		for _, d := range documents {
			body = fmt.Appendf(body, `{"index":{"_id":%q}}`+"\n%s\n", d.id, d.body)
		}
		return postBulk(ctx, index, body)
	}
}
