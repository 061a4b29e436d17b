package kafka

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/relaytest"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestKafka runs the suite on a server. The interruption is a kill.
func TestKafka(t *testing.T) {
	testplan.Subject(t, "events/brokers")
	server := devstack.Kafka(t)
	broker := []string{strings.TrimPrefix(server.URL(), "kafka://")}
	topics := 0
	relaytest.Run(t, func(t *testing.T) relaytest.Service {
		topics++
		topic := fmt.Sprintf("orders-%d", topics)
		create(t, broker, topic)
		return relaytest.Service{
			Kind: "kafka", Name: "Apache Kafka " + devstack.KafkaVersion, Target: target(t, broker, "", "/"+topic),
			TooLarge: 2_000_000, Reason: "MESSAGE_TOO_LARGE", Accept: func(t *testing.T) { allow(t, broker, topic, 1_000_000) },
			Received: newConsumer(t, broker, topic).received,
			Interrupt: func(t *testing.T) {
				if err := server.Kill(); err != nil {
					t.Fatal(err)
				}
				started := make(chan error, 1)
				go func() { started <- server.Start(context.WithoutCancel(t.Context())) }()
				t.Cleanup(func() {
					if err := <-started; err != nil {
						t.Error(err)
					}
				})
			},
		}
	})
	t.Run("logs in", func(t *testing.T) { checkLogin(t, server.LoginURL()) })
	t.Run("logs in with a token", func(t *testing.T) { checkOAuthLogin(t, server.LoginURL()) })
	t.Run("writes tombstones", func(t *testing.T) {
		create(t, broker, "compacted", "cleanup.policy", "compact")
		checkTombstone(t, broker, "compacted")
	})
}

// checkLogin connects to a listener that wants a user and offers PLAIN, but not SCRAM.
func checkLogin(t *testing.T, address string) {
	u, err := url.Parse(address)
	if err != nil {
		t.Fatal(err)
	}
	password, _ := u.User.Password()
	for _, test := range []struct{ password, rest, want, hint string }{
		{password, "?sasl=plain", "", ""},
		{"hunter2", "?sasl=plain", "SASL_AUTHENTICATION_FAILED", hintLogin},
		{password, "", "UNSUPPORTED_SASL_MECHANISM", hintLogin}, // PLAIN is not chosen without encryption
	} {
		to, err := open(t.Context(), relay.Address{URL: "kafka://writer@" + u.Host + test.rest, Secret: test.password})
		if err != nil {
			t.Fatal(err)
		}
		err = to.Check(t.Context())
		if sink.Hint(err) != test.hint || err != nil && (!strings.Contains(err.Error(), test.want) || strings.Contains(err.Error(), test.password)) {
			t.Errorf("%s: %v, hint %q; want %q, hint %q", test.rest, err, sink.Hint(err), test.want, test.hint)
		}
	}
}

// create creates a topic with three partitions that accepts 20,000 bytes after compression. settings are further
// names and values.
func create(t *testing.T, brokers []string, topic string, settings ...string) {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	limit := "20000"
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = []kmsg.CreateTopicsRequestTopic{{
		Topic: topic, NumPartitions: 3, ReplicationFactor: 1, Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: "max.message.bytes", Value: &limit}},
	}}
	for pair := range slices.Chunk(settings, 2) {
		request.Topics[0].Configs = append(request.Topics[0].Configs, kmsg.CreateTopicsRequestTopicConfig{Name: pair[0], Value: &pair[1]})
	}
	answer, err := request.RequestWith(t.Context(), client)
	if err != nil {
		t.Fatal(err)
	}
	if err := kerr.ErrorForCode(answer.Topics[0].ErrorCode); err != nil {
		t.Fatal(err)
	}
	// The controller answers before the broker knows the topic.
	devstack.Eventually(t, time.Minute, func() error {
		request := kmsg.NewPtrMetadataRequest()
		request.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
		answer, err := request.RequestWith(t.Context(), client)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(answer.Topics[0].ErrorCode)
	})
}

// allow changes the largest size of a topic's messages, after compression.
func allow(t *testing.T, brokers []string, topic string, bytes int) {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	limit := fmt.Sprint(bytes)
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "max.message.bytes", Value: &limit}},
	}}
	answer, err := request.RequestWith(t.Context(), client)
	if err != nil {
		t.Fatal(err)
	}
	if err := kerr.ErrorForCode(answer.Resources[0].ErrorCode); err != nil {
		t.Fatal(err)
	}
}
