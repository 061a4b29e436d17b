package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

var natsBroker = broker{
	name:   "nats",
	start:  startNATS,
	create: createNATS,
	topic:  func(url, topic string) string { return url + "/" + topic },
	read:   readNATS,
}

// startNATS starts a server in this process. Its streams are in files.
func startNATS(_ context.Context, r *round) (url string, stop func() error, err error) {
	dir := filepath.Join(r.dir, "nats")
	s, err := server.NewServer(&server.Options{Host: "127.0.0.1", Port: server.RANDOM_PORT, NoLog: true, NoSigs: true, JetStream: true, StoreDir: dir})
	if err != nil {
		return "", nil, err
	}
	s.Start()
	stop = func() error {
		s.Shutdown()
		s.WaitForShutdown()
		return os.RemoveAll(dir)
	}
	if !s.ReadyForConnections(time.Minute) {
		return "", nil, errors.Join(errors.New("the server is not ready"), stop())
	}
	return s.ClientURL(), stop, nil
}

// onJetStream calls a function with a new connection.
func onJetStream(url string, do func(jetstream.JetStream) error) error {
	conn, err := nats.Connect(url)
	if err != nil {
		return err
	}
	defer conn.Close()
	js, err := jetstream.New(conn)
	if err != nil {
		return err
	}
	return do(js)
}

func createNATS(ctx context.Context, url, topic string) error {
	return onJetStream(url, func(js jetstream.JetStream) error {
		_, err := js.CreateStream(ctx, jetstream.StreamConfig{Name: topic, Subjects: []string{topic}, Storage: jetstream.FileStorage})
		return err
	})
}

func readNATS(ctx context.Context, url, topic string, count int) (bodies [][]byte, send func(context.Context, string) error, err error) {
	var messages []*nats.Msg
	err = onJetStream(url, func(js jetstream.JetStream) error {
		consumer, err := js.OrderedConsumer(ctx, topic, jetstream.OrderedConsumerConfig{})
		if err != nil {
			return err
		}
		read, err := consumer.Messages()
		if err != nil {
			return err
		}
		defer read.Stop()
		for len(messages) < count {
			m, err := read.Next(jetstream.NextContext(ctx))
			if err != nil {
				return err
			}
			bodies = append(bodies, m.Data())
			messages = append(messages, &nats.Msg{Header: m.Headers(), Data: m.Data()})
		}
		return nil
	})
	return bodies, func(ctx context.Context, topic string) error { return produceNATS(ctx, url, topic, messages) }, err
}

// produceNATS publishes messages with the client's default for unconfirmed ones.
func produceNATS(ctx context.Context, url, topic string, messages []*nats.Msg) error {
	return onJetStream(url, func(js jetstream.JetStream) error {
		confirmations := make([]jetstream.PubAckFuture, 0, len(messages))
		for _, m := range messages {
			m.Subject = topic
			c, err := js.PublishMsgAsync(m, jetstream.WithStallWait(time.Minute))
			if err != nil {
				return err
			}
			confirmations = append(confirmations, c)
		}
		select {
		case <-js.PublishAsyncComplete():
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		for _, c := range confirmations {
			select {
			case <-c.Ok():
			case err := <-c.Err():
				return err
			}
		}
		return nil
	})
}
