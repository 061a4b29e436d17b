package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"
)

// The services of brokers that workloads need.
const (
	serviceKafka    = "kafka"
	serviceRabbitMQ = "rabbitmq"
)

// broker is a message broker. All its topics store what they confirm on disk, with the broker's defaults.
type broker struct {
	name string
	// start returns the broker's URL, and a function that is called at the end.
	start func(ctx context.Context, r *round) (url string, stop func() error, err error)
	// create creates a topic, queue or stream.
	create func(ctx context.Context, url, topic string) error
	// topic returns the address of a topic for a relay.
	topic func(url, topic string) string
	// read reads the given number of messages. It returns their bodies in the order of the topic, and a function that sends
	// the same messages to another topic. That returns when the broker has confirmed all.
	read func(ctx context.Context, url, topic string, count int) (bodies [][]byte, send func(ctx context.Context, topic string) error, err error)
}

var brokers = []broker{kafkaBroker, rabbitMQBroker, natsBroker}

// produce reads what relays have sent, checks it, and measures how long the client library takes to send it to another
// topic. Without another topic, it only checks.
func produce(ctx context.Context, t task) (r report, err error) {
	for _, b := range brokers {
		if b.name != t.Kind {
			continue
		}
		reading, cancel := context.WithTimeout(ctx, readWithin)
		bodies, send, err := b.read(reading, t.Broker, t.From, t.Operations)
		cancel()
		if err != nil {
			return r, fmt.Errorf("read %s, which has %d of %d messages: %w", t.From, len(bodies), t.Operations, err)
		}
		if err := checkOrder(bodies, t.Writers); err != nil || t.To == "" {
			return r, err
		}
		if r, err = timeWorker(t.Operations, func() error { return send(ctx, t.To) }); err != nil {
			return r, fmt.Errorf("send to %s: %w", t.To, err)
		}
		return r, nil
	}
	return r, fmt.Errorf("there is no broker %q", t.Kind)
}

// checkOrder returns an error if an event is missing, or came after a later one of the same order and relay.
func checkOrder(bodies [][]byte, relays int) error {
	type key struct{ order, relay int }
	last, seen := map[key]int{}, make([]bool, len(bodies))
	for _, body := range bodies {
		var e struct {
			Number int
			Order  int `json:"order_id"`
		}
		if err := json.Unmarshal(body, &e); err != nil {
			return fmt.Errorf("message %q: %w", body, err)
		}
		if e.Number >= len(seen) || seen[e.Number] {
			return fmt.Errorf("message %q is there twice", body)
		}
		of := key{e.Order, e.Number % relays}
		if before, ok := last[of]; ok && before > e.Number {
			return fmt.Errorf("message %d of order %d came after message %d", e.Number, e.Order, before)
		}
		last[of], seen[e.Number] = e.Number, true
	}
	return nil
}

// readWithin is the longest time to read what relays have sent.
const readWithin = time.Minute

// nothing is the function that stops a broker of the stack.
func nothing() error { return nil }

var errLost = errors.New("the broker did not confirm a message")
