package main

import (
	"context"
	"errors"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var kafkaBroker = broker{
	name: "kafka",
	start: func(_ context.Context, r *round) (string, func() error, error) {
		return r.stack.URL(serviceKafka), nothing, nil
	},
	create: createKafka,
	topic:  func(url, topic string) string { return url + "/" + topic },
	read:   readKafka,
}

func kafkaClient(url string, options ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(append(options, kgo.SeedBrokers(strings.TrimPrefix(url, "kafka://")))...)
}

func createKafka(ctx context.Context, url, topic string) error {
	client, err := kafkaClient(url)
	if err != nil {
		return err
	}
	defer client.Close()
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: 3, ReplicationFactor: 1}}
	answer, err := request.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(answer.Topics[0].ErrorCode)
}

func readKafka(ctx context.Context, url, topic string, count int) (bodies [][]byte, send func(context.Context, string) error, err error) {
	client, err := kafkaClient(url, kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if err != nil {
		return nil, nil, err
	}
	defer client.Close()
	var records []*kgo.Record
	for len(records) < count {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return bodies, nil, err
		}
		for r := range fetches.RecordsAll() {
			records = append(records, &kgo.Record{Key: r.Key, Value: r.Value, Headers: r.Headers})
			bodies = append(bodies, r.Value)
		}
	}
	return bodies, func(ctx context.Context, topic string) error { return produceKafka(ctx, url, topic, records) }, nil
}

// produceKafka sends records with the defaults of the client: idempotent, confirmed by all replicas, and compressed.
func produceKafka(ctx context.Context, url, topic string, records []*kgo.Record) error {
	client, err := kafkaClient(url, kgo.DefaultProduceTopic(topic))
	if err != nil {
		return err
	}
	defer client.Close()
	var failed kgo.FirstErrPromise
	for _, r := range records {
		client.Produce(ctx, r, failed.Promise())
	}
	return errors.Join(client.Flush(ctx), failed.Err())
}
