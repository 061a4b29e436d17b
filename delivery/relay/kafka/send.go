package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
)

// Send implements relay.Target. If the brokers refuse credentials that can expire, it tries once more with new ones.
func (t *Target) Send(ctx context.Context, messages []relay.Message) ([]relay.Rejected, error) {
	rejected, err := t.send(ctx, messages)
	refused := errors.Is(err, kerr.SaslAuthenticationFailed) ||
		slices.ContainsFunc(rejected, func(r relay.Rejected) bool { return errors.Is(r.Err, kerr.SaslAuthenticationFailed) })
	if !refused || !t.address.expires() {
		return rejected, err
	}
	logins, err := t.address.logins(ctx)
	if err != nil {
		return nil, fmt.Errorf("kafka: %w", err)
	}
	t.logins, t.outdated = logins, true
	return t.send(ctx, messages)
}

func (t *Target) send(ctx context.Context, messages []relay.Message) ([]relay.Rejected, error) {
	call, cancel := context.WithTimeout(ctx, t.patience)
	defer cancel()
	if err := t.connect(call); err != nil {
		return nil, t.failed(ctx, err)
	}
	rejected := map[int]error{}
	valid := make([]int, 0, len(messages))
	for i := range messages {
		if err := t.checkTopic(&messages[i]); err != nil {
			rejected[i] = err
			continue
		}
		valid = append(valid, i)
	}
	if err := t.deliver(call, messages, valid, rejected); err != nil {
		return nil, t.failed(ctx, t.reason(ctx))
	}
	return relay.RejectedOf(rejected), nil
}

// checkTopic returns an error if a message cannot have the topic that it names.
func (t *Target) checkTopic(m *relay.Message) error {
	switch named := m.Topic; {
	case named == "" && t.address.topic == "":
		return relay.NoTopic(m, "add the topic to the address: "+form, errors.New("kafka: neither the address nor the message names a topic"))
	case named != "" && !isTopic(named):
		return sink.Permanentf("kafka: %q %s", named, noTopic)
	}
	return nil
}

// deliver sends the messages with the given indexes, and adds those that Kafka refuses to rejected. Kafka refuses a
// whole batch because of one record. Such a batch is sent again in halves, until that record is alone.
func (t *Target) deliver(ctx context.Context, messages []relay.Message, indexes []int, rejected map[int]error) error {
	if len(indexes) == 0 {
		return nil
	}
	errs, err := t.produce(ctx, messages, indexes)
	if err != nil {
		return err
	}
	var doubtful []int
	for _, i := range indexes {
		switch {
		case errs[i] == nil:
		case isOneOf(errs[i], batchErrors):
			doubtful = append(doubtful, i)
		default:
			rejected[i] = t.classify(errs[i], messages[i].Topic)
			t.outdated = true
		}
	}
	if len(doubtful) == 1 {
		i := doubtful[0]
		topic := cmp.Or(messages[i].Topic, t.address.topic)
		rejected[i] = t.classify(fmt.Errorf("message of %d bytes to topic %s: %w", messages[i].Size(), topic, errs[i]), "")
		return nil
	}
	half := len(doubtful) / 2
	if err := t.deliver(ctx, messages, doubtful[:half], rejected); err != nil {
		return err
	}
	return t.deliver(ctx, messages, doubtful[half:], rejected)
}

// produce sends records and returns their errors by index. If ctx ends before the brokers have answered, the client
// still has the records, and connect waits for them.
func (t *Target) produce(ctx context.Context, messages []relay.Message, indexes []int) (map[int]error, error) {
	buffer := recordBuffers.Get().(*recordBuffer)
	records := t.records(buffer, messages, indexes)
	client, done := t.client, make(chan kgo.ProduceResults, 1)
	go func() { done <- client.ProduceSync(ctx, records...) }()
	select {
	case results := <-done:
		errs := map[int]error{}
		for _, r := range results {
			if r.Err != nil {
				errs[indexes[slices.Index(records, r.Record)]] = r.Err
			}
		}
		if len(errs) == 0 { // the client no longer uses any record
			recordBuffers.Put(buffer)
		}
		return errs, ctx.Err()
	case <-ctx.Done():
		t.unfinished = done
		return nil, ctx.Err()
	}
}
