package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestRelayTargets(t *testing.T) {
	parse := func(consumer string) (*Config, error) {
		return Parse("lanternist.yaml", []byte("source: {url: 'postgres://h/d', tables: [public.orders]}\nviews: [views/*.yaml]\nevents:\n  consumers:\n    billing: "+consumer+"\n"), lookup(nil))
	}
	for to, want := range map[string]string{
		`"kafka://kafka:9092/orders"`:                             "kafka kafka://kafka:9092/orders",
		`"tls://nats:4222/orders"`:                                "nats tls://nats:4222/orders",
		`"amqps://broker/shop?exchange=orders"`:                   "rabbitmq amqps://broker/shop?exchange=orders",
		`"https://sqs.eu-central-1.amazonaws.com/1/orders.fifo"`:  "sqs https://sqs.eu-central-1.amazonaws.com/1/orders.fifo",
		`"arn:aws:events:eu-central-1:1:event-bus/shop"`:          "eventbridge arn:aws:events:eu-central-1:1:event-bus/shop",
		`projects/shop/topics/orders`:                             "pubsub projects/shop/topics/orders",
		`"https://shop.servicebus.windows.net/orders"`:            "servicebus https://shop.servicebus.windows.net/orders",
		`"https://shop.ServiceBus.Windows.net/orders"`:            "servicebus https://shop.ServiceBus.Windows.net/orders",
		`"https://partner.example/hook"`:                          "webhook https://partner.example/hook",
		`{webhook: "https://sqs.example/hook", key: data.region}`: "webhook https://sqs.example/hook",
	} {
		c, err := parse("{to: " + to + "}")
		if err != nil {
			t.Errorf("%s: %v", to, err)
			continue
		}
		kind, url := c.Events.Consumers["billing"].To.Target()
		if got := kind + " " + url; got != want {
			t.Errorf("%s is %s, want %s", to, got, want)
		}
	}
	for text, want := range map[string]string{
		`{to: "kafka:9092"}`: "does not say what it is of", `{to: {key: subject}}`: "names no target",
		`{to: {kafka: "kafka://a/b", nats: "nats://a/b"}}`: "a consumer has one target", `{when: "true"}`: "add to:",
		`{to: "amqp://user:password@broker/shop"}`: "secret in clear text", `{to: "kafka://a/b", from: start}`: "one of now, beginning",
		`{queue: }`: "write queue: {}", `{queue: {}, to: "kafka://a/b"}`: "both to and queue", `{queue: {lease: 13h}}`: "1ms to 12h",
		`{queue: {attempts: 0}}`: "1 or more", `{queue: {max_messages: 1000001}}`: "1 to 1000000",
		`{to: {kafka: "kafka://a/b", preset: avro}}`:                                         "one of cloudevents, debezium",
		`{to: {kafka: "kafka://a/b", mode: batch}}`:                                          "one of binary, structured",
		`{to: {kafka: "kafka://a/b", mode: binary, preset: debezium}}`:                       "sends none",
		`{to: {webhook: "https://a/b", timeout: 0s}}`:                                        "at most 10m",
		`{to: {webhook: "https://a/b", concurrency: 257}}`:                                   "1 to 256",
		`{to: {webhook: "https://a/b", batch: 0}}`:                                           "1 to 1000",
		`{to: {webhook: "https://a/b", batch: 1001}}`:                                        "1 to 1000",
		`{to: {webhook: "https://a/b", batch: 2, mode: binary}}`:                             "whole CloudEvents",
		`{to: {webhook: "https://a/b", batch: 2, preset: debezium}}`:                         "whole CloudEvents",
		`{to: {webhook: "https://a/b", batch: 2, headers: {a: b}}}`:                          "single events",
		`{to: {webhook: "https://a/b", batch: 2, topic: a}}`:                                 "single events",
		`{to: {webhook: "https://a/b", secret_headers: {Key: plain}}}`:                       "secret in clear text",
		`{to: {webhook: "https://a/b", secret_headers: {Key: "${KEY}"}, headers: {key: a}}}`: "both headers and secret_headers",
	} {
		if _, err := parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %q", text, err, want)
		}
	}
}

func TestSecretHeadersAreMasked(t *testing.T) {
	text := `source: {url: 'postgres://h/d', tables: [public.orders]}
views: [views/*.yaml]
events: {consumers: {hook: {to: {webhook: "https://a/b", secret_headers: {Authorization: "Bearer ${TOKEN}", X-Link: "${LINK}"}}}}}
`
	c, err := Parse("lanternist.yaml", []byte(text), lookup(map[string]string{"TOKEN": "s3cret", "LINK": "https://a.example/s3cret"}))
	if err != nil {
		t.Fatal(err)
	}
	masked, err := c.Masked()
	if err != nil {
		t.Fatal(err)
	}
	settings, err := c.Settings()
	if shown := fmt.Sprintf("%s %v", masked, settings); err != nil || strings.Contains(shown, "s3cret") || !strings.Contains(shown, "X-Link") {
		t.Errorf("%s: %v", shown, err)
	}
	if got := c.Events.Consumers["hook"].To.SecretHeaders["Authorization"].Reveal(); got != "Bearer s3cret" {
		t.Errorf("the header is %q", got)
	}
}

func TestHeadersThatLookSecretAreMasked(t *testing.T) {
	parse := func(token string) *Config {
		text := `source: {url: 'postgres://h/d', tables: [public.orders]}
views: [views/*.yaml]
events: {consumers: {hook: {to: {webhook: "https://a/b", headers: {
  Authorization: "Bearer ${TOKEN}", X-Api-Key: "{subject}:${TOKEN}", Idempotency-Key: "{event_id}", region: north}}}}}
`
		c, err := Parse("lanternist.yaml", []byte(text), lookup(map[string]string{"TOKEN": token}))
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	c := parse("s3cret")
	settings, err := c.Settings()
	if shown := fmt.Sprint(settings); err != nil || strings.Contains(shown, "s3cret") || !strings.Contains(shown, "{event_id}") || !strings.Contains(shown, "north") {
		t.Errorf("%s: %v", shown, err)
	}
	if got := c.Events.Consumers["hook"].To.Headers["Authorization"]; got != "Bearer s3cret" {
		t.Errorf("the header is %q", got)
	}
	for token, want := range map[string]int{"s3cret": 0, "other": 2} {
		if changed, err := c.HiddenChanges(parse(token)); err != nil || len(changed) != want {
			t.Errorf("%s: the hidden changes are %v, want %d: %v", token, changed, want, err)
		}
	}
}
