package aws

import (
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/relaytest"
	"github.com/lanternist/lanternist/test/testplan"
)

// queue is a queue of ElasticMQ or moto from which a test receives.
type queue struct {
	*target
	arn string
	all []relay.Message
}

// newQueue creates an empty queue. Its URL leads through the proxy.
func newQueue(t *testing.T, server, suffix string) *queue {
	t.Helper()
	name := strings.NewReplacer("/", "-", ".", "-").Replace(t.Name())
	name = name[max(0, len(name)-70):] + suffix
	q := &queue{target: openAt(t, OpenSQS, server+"/000000000000/"+name+"?region=eu-central-1", server)}
	attributes := map[string]string{}
	if suffix != "" {
		attributes["FifoQueue"] = "true"
	}
	var created struct{ QueueUrl string }
	if err := q.call(t.Context(), "AmazonSQS.CreateQueue", map[string]any{"QueueName": name, "Attributes": attributes}, &created); err != nil {
		t.Fatal(err)
	}
	made, err := url.Parse(created.QueueUrl)
	if err != nil {
		t.Fatal(err)
	}
	q.parent = server + strings.TrimSuffix(made.Path, name)
	var described struct{ Attributes map[string]string }
	if err := q.call(t.Context(), "AmazonSQS.GetQueueAttributes", map[string]any{"QueueUrl": q.path(""), "AttributeNames": []string{"QueueArn"}}, &described); err != nil {
		t.Fatal(err)
	}
	q.arn = described.Attributes["QueueArn"]
	return q
}

// received receives and deletes messages until the queue is empty, and returns all that it has received so far.
func (q *queue) received(ctx context.Context) ([]relay.Message, error) {
	for {
		var answer struct {
			Messages []struct {
				Body, ReceiptHandle string
				Attributes          map[string]string
				MessageAttributes   map[string]sqsAttribute
			}
		}
		if err := q.call(ctx, "AmazonSQS.ReceiveMessage", map[string]any{
			"QueueUrl": q.path(""), "MaxNumberOfMessages": 10, "MessageAttributeNames": []string{"All"}, "AttributeNames": []string{"All"},
		}, &answer); err != nil {
			return nil, err
		}
		if len(answer.Messages) == 0 {
			return q.all, nil
		}
		var handles []map[string]string
		for i, m := range answer.Messages {
			got := relay.Message{Body: []byte(m.Body), Key: m.Attributes["MessageGroupId"]}
			for name, a := range m.MessageAttributes {
				got.Headers = append(got.Headers, relay.Header{Name: name, Value: a.StringValue})
			}
			q.all = append(q.all, got)
			handles = append(handles, map[string]string{"Id": strconv.Itoa(i), "ReceiptHandle": m.ReceiptHandle})
		}
		if err := q.call(ctx, "AmazonSQS.DeleteMessageBatch", map[string]any{"QueueUrl": q.path(""), "Entries": handles}, nil); err != nil {
			return nil, err
		}
	}
}

func TestSQS(t *testing.T) {
	testplan.Subject(t, "events/brokers")
	server := devstack.ElasticMQ(t)
	isolate(t)
	for _, suffix := range []string{".fifo", ""} {
		t.Run("queue"+suffix, func(t *testing.T) {
			relaytest.Run(t, func(t *testing.T) relaytest.Service {
				p := proxyFor(t, server)
				q := newQueue(t, p.URL, suffix)
				return relaytest.Service{
					Kind: "sqs", Name: "ElasticMQ " + devstack.ElasticMQVersion + " (emulator)", Target: q.target, Received: q.received, Interrupt: p.interrupt, TooLarge: 1 << 20, Reason: "takes at most 1048576",
				}
			})
		})
	}
	t.Run("attributes", func(t *testing.T) { attributesArrive(t, server) })
	t.Run("refuses one message", func(t *testing.T) { refusesOne(t, server) })
	t.Run("check", func(t *testing.T) {
		q := newQueue(t, server, "")
		checkFinds(t, q.target)
	})
}

// attributesArrive sends keys and subjects that SQS restricts.
func attributesArrive(t *testing.T, server string) {
	q := newQueue(t, server, ".fifo")
	m := relaytest.Message(q, "Bestellung 2 für Zoë\x01", 1)
	m.Body = []byte("{\"text\":\"\uFFFF\"}")
	if rejected, err := q.Send(t.Context(), []relay.Message{m}); err != nil || len(rejected) > 0 {
		t.Fatal(rejected, err)
	}
	all, err := q.received(t.Context())
	if err != nil || len(all) != 1 {
		t.Fatalf("%d messages, %v", len(all), err)
	}
	want := map[string]string{"id": m.ID, "type": "order.placed", "subject": "Bestellung 2 für Zoë\uFFFD", "key": "Bestellung 2 für Zoë\uFFFD"}
	got := map[string]string{}
	for _, h := range all[0].Headers {
		got[h.Name] = h.Value
	}
	if !reflect.DeepEqual(got, want) || all[0].Key != relay.Digest(m.Key) || string(all[0].Body) != `{"text":"\uffff"}` {
		t.Errorf("attributes %v, want %v; group %s, body %s", got, want, all[0].Key, all[0].Body)
	}
}

// refusesOne sends a text that SQS does not accept among others.
func refusesOne(t *testing.T, server string) {
	q := newQueue(t, server, ".fifo")
	messages := []relay.Message{relaytest.Message(q, "a", 0), relaytest.Message(q, "b", 1), relaytest.Message(q, "c", 2)}
	messages[1].ContentType, messages[1].Body = "text/plain", []byte("\x01")
	rejected, err := q.Send(t.Context(), messages)
	if err != nil || len(rejected) != 1 || rejected[0].Index != 1 || sink.Class(rejected[0].Err) != sink.Permanent {
		t.Errorf("rejected %v, %v", rejected, err)
	}
	if all, err := q.received(t.Context()); err != nil || len(all) != 2 {
		t.Errorf("%d messages, %v", len(all), err)
	}
}

// checkFinds checks a target that exists, and then one that does not.
func checkFinds(t *testing.T, existing *target) {
	t.Helper()
	if err := existing.Check(t.Context()); err != nil {
		t.Error(err)
	}
	existing.target = "absent"
	message := []relay.Message{relaytest.Message(existing, "a", 1)}
	if err := existing.Check(t.Context()); sink.Class(err) != sink.Fatal || sink.Hint(err) == "" {
		t.Errorf("a check without a target: %v", err)
	}
	if _, err := existing.Send(t.Context(), message); sink.Class(err) != sink.Fatal {
		t.Errorf("sent without a target: %v", err)
	}
	message[0].Topic = "absent"
	if rejected, err := existing.Send(t.Context(), message); err != nil || len(rejected) != 1 || sink.Class(rejected[0].Err) != sink.Permanent {
		t.Errorf("sent to another target that does not exist: %v, %v", rejected, err)
	}
}

func TestOthers(t *testing.T) {
	testplan.Subject(t, "events/brokers")
	server := devstack.Moto(t)
	isolate(t)
	t.Run("SNS", func(t *testing.T) { testSNS(t, server) })
	t.Run("Kinesis", func(t *testing.T) { testKinesis(t, server) })
	t.Run("EventBridge", func(t *testing.T) { testEventBridge(t, server) })
}

func testSNS(t *testing.T, server string) {
	// newTopic creates a topic, and a queue that gets its messages.
	newTopic := func(t *testing.T, address, suffix string) (*target, *queue) {
		q := newQueue(t, address, suffix)
		topic := openAt(t, OpenSNS, "arn:aws:sns:eu-central-1:123456789012:"+q.place.target, address)
		form := url.Values{"Name": {topic.target}}
		if suffix != "" {
			form.Set("Attributes.entry.1.key", "FifoTopic")
			form.Set("Attributes.entry.1.value", "true")
		}
		if err := topic.form(t.Context(), "CreateTopic", form, nil); err != nil {
			t.Fatal(err)
		}
		if err := topic.form(t.Context(), "Subscribe", url.Values{
			"TopicArn": {topic.path("")}, "Protocol": {"sqs"}, "Endpoint": {q.arn}, "Attributes.entry.1.key": {"RawMessageDelivery"}, "Attributes.entry.1.value": {"true"},
		}, nil); err != nil {
			t.Fatal(err)
		}
		return topic, q
	}
	for _, suffix := range []string{".fifo", ""} {
		t.Run("topic"+suffix, func(t *testing.T) {
			relaytest.Run(t, func(t *testing.T) relaytest.Service {
				p := proxyFor(t, server)
				topic, q := newTopic(t, p.URL, suffix)
				return relaytest.Service{
					Kind: "sns", Name: "moto " + devstack.MotoVersion + " (emulator)", Target: topic, Received: q.received, Interrupt: p.interrupt, TooLarge: 256 << 10, Reason: "InvalidParameter",
				}
			})
		})
	}
	t.Run("check", func(t *testing.T) {
		topic, _ := newTopic(t, server, "")
		checkFinds(t, topic)
	})
}

func testKinesis(t *testing.T, server string) {
	newStream := func(t *testing.T, address string) *target {
		name := strings.NewReplacer("/", "-").Replace(t.Name())
		s := openAt(t, OpenKinesis, "arn:aws:kinesis:eu-central-1:123456789012:stream/"+name, address)
		if err := s.call(t.Context(), "Kinesis_20131202.CreateStream", map[string]any{"StreamName": name, "ShardCount": 3}, nil); err != nil {
			t.Fatal(err)
		}
		return s
	}
	relaytest.Run(t, func(t *testing.T) relaytest.Service {
		p := proxyFor(t, server)
		s := newStream(t, p.URL)
		return relaytest.Service{
			Kind: "kinesis", Name: "moto " + devstack.MotoVersion + " (emulator)", Target: s, Interrupt: p.interrupt, TooLarge: 10 << 20, Reason: "takes at most 10485760",
			Received: func(ctx context.Context) ([]relay.Message, error) { return records(ctx, s) },
		}
	})
	t.Run("check", func(t *testing.T) { checkFinds(t, newStream(t, server)) })
}

// records returns all records of a stream, one shard after the other. moto reads only from streams that a name identifies.
func records(ctx context.Context, s *target) (all []relay.Message, err error) {
	var shards struct{ Shards []struct{ ShardId string } }
	if err := s.call(ctx, "Kinesis_20131202.ListShards", map[string]any{"StreamName": s.target}, &shards); err != nil {
		return nil, err
	}
	for _, shard := range shards.Shards {
		var at struct{ ShardIterator string }
		if err := s.call(ctx, "Kinesis_20131202.GetShardIterator", map[string]any{
			"StreamName": s.target, "ShardId": shard.ShardId, "ShardIteratorType": "TRIM_HORIZON",
		}, &at); err != nil {
			return nil, err
		}
		var answer struct{ Records []kinesisRecord }
		if err := s.call(ctx, "Kinesis_20131202.GetRecords", map[string]any{"ShardIterator": at.ShardIterator}, &answer); err != nil {
			return nil, err
		}
		for _, r := range answer.Records {
			all = append(all, relay.Message{Key: r.PartitionKey, Body: r.Data})
		}
	}
	return all, nil
}

func testEventBridge(t *testing.T, server string) {
	// newBus creates an event bus, and a queue that gets its events.
	newBus := func(t *testing.T, address string) (*target, *queue) {
		q := newQueue(t, address, "")
		name := q.place.target
		bus := openAt(t, OpenEventBridge, "arn:aws:events:eu-central-1:123456789012:event-bus/"+name, address)
		for _, step := range []struct {
			action string
			body   map[string]any
		}{
			{"CreateEventBus", map[string]any{"Name": name}},
			{"PutRule", map[string]any{"Name": "all", "EventBusName": name, "EventPattern": `{"source":["lanternist"]}`}},
			{"PutTargets", map[string]any{"Rule": "all", "EventBusName": name, "Targets": []any{map[string]any{"Id": "queue", "Arn": q.arn}}}},
		} {
			if err := bus.call(t.Context(), "AWSEvents."+step.action, step.body, nil); err != nil {
				t.Fatal(err)
			}
		}
		return bus, q
	}
	relaytest.Run(t, func(t *testing.T) relaytest.Service {
		p := proxyFor(t, server)
		bus, q := newBus(t, p.URL)
		return relaytest.Service{
			Kind: "eventbridge", Name: "moto " + devstack.MotoVersion + " (emulator)", Target: bus, Interrupt: p.interrupt, TooLarge: 1 << 20, Reason: "takes at most 1048575",
			Received: func(ctx context.Context) ([]relay.Message, error) {
				all, err := q.received(ctx)
				return details(t, all), err
			},
		}
	})
	t.Run("check", func(t *testing.T) {
		bus, _ := newBus(t, server)
		checkFinds(t, bus)
	})
}

// details returns the messages that arrived in events.
func details(t *testing.T, events []relay.Message) (all []relay.Message) {
	t.Helper()
	for _, e := range events {
		var got struct {
			DetailType string `json:"detail-type"`
			Source     string
			Time       time.Time
			Resources  []string
			Detail     json.RawMessage
		}
		var sent struct {
			Type, Subject string
			Time          time.Time
		}
		if err := errors.Join(json.Unmarshal(e.Body, &got), json.Unmarshal(got.Detail, &sent)); err != nil {
			t.Fatal(err)
		}
		if got.DetailType != sent.Type || got.Source != "lanternist" || !got.Time.Equal(sent.Time) || len(got.Resources) != 1 || got.Resources[0] != sent.Subject {
			t.Errorf("event %s", e.Body)
		}
		all = append(all, relay.Message{Body: got.Detail})
	}
	return all
}
