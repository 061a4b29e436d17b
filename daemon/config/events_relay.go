package config

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/secret"
)

// Relay configures where the events of a consumer are sent. Exactly one target is set. In YAML a URL is enough:
// to: kafka://kafka:9092/orders.
type Relay struct {
	// Kafka is the address of a topic: kafka://host:9092/topic.
	Kafka Secret `yaml:"kafka,omitempty"`
	// RabbitMQ is the address of an exchange: amqp://host/vhost?exchange=NAME.
	RabbitMQ Secret `yaml:"rabbitmq,omitempty"`
	// NATS is the address of a subject: nats://host:4222/subject.
	NATS Secret `yaml:"nats,omitempty"`
	// Redis is the address of a stream: redis://host:6379/0?stream=NAME.
	Redis Secret `yaml:"redis,omitempty"`
	// SQS is the URL of a queue.
	SQS Secret `yaml:"sqs,omitempty"`
	// SNS is the ARN of a topic.
	SNS Secret `yaml:"sns,omitempty"`
	// Kinesis is the ARN of a stream.
	Kinesis Secret `yaml:"kinesis,omitempty"`
	// EventBridge is the ARN of an event bus.
	EventBridge Secret `yaml:"eventbridge,omitempty"`
	// PubSub is the name of a topic: projects/PROJECT/topics/TOPIC.
	PubSub Secret `yaml:"pubsub,omitempty"`
	// ServiceBus is the URL of a queue or a topic.
	ServiceBus Secret `yaml:"servicebus,omitempty"`
	// Webhook is the URL to which events are posted.
	Webhook Secret `yaml:"webhook,omitempty"`

	// Topic is a text with CEL expressions in braces, "orders.{data.country}". Default: what the address names.
	Topic string `yaml:"topic,omitempty"`
	// Key is a CEL expression. Events with the same key stay in order. Default subject.
	Key string `yaml:"key,omitempty"`
	// Headers are added to each message, by name. Their values are written like Topic. Default none.
	Headers map[string]string `yaml:"headers,omitempty"`
	// Preset is the form of messages: cloudevents, or debezium for that of Debezium's outbox event router. Default
	// cloudevents.
	Preset string `yaml:"preset,omitempty"`
	// Secret signs or authenticates requests, for targets that need one. Default none.
	Secret Secret `yaml:"secret,omitempty"`
	// Endpoint replaces the provider's public address. Default none.
	Endpoint string `yaml:"endpoint,omitempty"`
	// Mode is the mode of CloudEvents: binary (attributes in headers, the data as the body) or structured (the whole event
	// as the body). Default: binary if the target's protocol has that mode, but structured for a webhook with a secret.
	Mode string `yaml:"mode,omitempty"`
	// Timeout is the longest time that a request may take. Default: that of the target, 30s for a webhook.
	Timeout Duration `yaml:"timeout,omitempty"`
	// Concurrency is the largest number of requests at the same time. Default: that of the target, 16 for a webhook.
	Concurrency int `yaml:"concurrency,omitempty"`
	// Batch is the largest number of events in one request to a webhook, whose body is then an array of CloudEvents.
	// Default: no batches.
	Batch int `yaml:"batch,omitempty"`
	// SecretHeaders are added to each request as they are, by name, and are never printed. Default none.
	SecretHeaders map[string]Secret `yaml:"secret_headers,omitempty"`
	// Tombstones removes the keys of deleted rows from a compacted Kafka topic. Default false.
	Tombstones bool `yaml:"tombstones,omitempty"`
}

// targets returns the addresses by the names of their settings.
func (r *Relay) targets() map[string]*Secret {
	return map[string]*Secret{
		"kafka": &r.Kafka, "rabbitmq": &r.RabbitMQ, "nats": &r.NATS, "redis": &r.Redis, "sqs": &r.SQS, "sns": &r.SNS, "kinesis": &r.Kinesis,
		"eventbridge": &r.EventBridge, "pubsub": &r.PubSub, "servicebus": &r.ServiceBus, "webhook": &r.Webhook,
	}
}

// Target returns the kind of the target, as its setting is named, and its address.
func (r *Relay) Target() (kind, url string) {
	for name, address := range r.targets() {
		if !address.IsZero() {
			return name, address.Reveal()
		}
	}
	return "", ""
}

// Address returns the address of the target.
func (r *Relay) Address() Secret {
	if kind, _ := r.Target(); kind != "" {
		return *r.targets()[kind]
	}
	return Secret{}
}

// The URLs of an SQS queue and of a Service Bus namespace. Other URLs with sqs or servicebus in their host are webhooks.
const (
	queueURL     = `^https://sqs[.-]([^/]*/([^?]*/)?[0-9]{12}/|[^/]*\.(amazonaws\.(com|com\.cn|eu)|api\.aws|localstack\.cloud)[:/])`
	namespaceURL = `^https://[^/]*` + secret.AzureNamespaceSuffix + `([:/?]|$)`
)

// beginnings tell the kind of a target by its address.
var beginnings = []struct{ kind, pattern string }{
	{"kafka", `^kafka://`}, {"rabbitmq", `^amqps?://`}, {"nats", `^(nats|tls)://`}, {"redis", `^rediss?://`}, {"sqs", queueURL}, {"sns", `^arn:[^:]*:sns:`},
	{"kinesis", `^arn:[^:]*:kinesis:`}, {"eventbridge", `^arn:[^:]*:events:`}, {"pubsub", `^projects/`}, {"servicebus", namespaceURL},
	{"webhook", `^https?://`},
}

// UnmarshalYAML implements yaml.Unmarshaler.
func (r *Relay) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind != yaml.ScalarNode || n.Tag == "!!null" {
		type plain Relay
		return n.Decode((*plain)(r))
	}
	for _, b := range beginnings {
		if regexp.MustCompile(b.pattern).MatchString(n.Value) {
			return r.targets()[b.kind].UnmarshalYAML(n)
		}
	}
	return &yaml.TypeError{Errors: []string{fmt.Sprintf("line %d: to: the address does not say what it is of; write {NAME: address} with one of %s",
		n.Line, strings.Join(slices.Sorted(maps.Keys(r.targets())), ", "))}}
}

var relayPath = regexp.MustCompile(`^events\.consumers\.[^.]+\.to(\.[a-z]+)?$`)

// isAddress reports whether the setting at path is the address of a relay's target.
func isAddress(path string) bool {
	return relayPath.MatchString(path) && !strings.HasSuffix(path, ".secret")
}

func (p *parser) validateRelay(at string, r *Relay) {
	var set []string
	for name, address := range r.targets() {
		if _, given := p.lines[at+"."+name]; given || !address.IsZero() {
			set = append(set, name)
		}
	}
	slices.Sort(set)
	switch {
	case len(set) == 0:
		p.add(p.line(at), "%s names no target; write one of %s with its address", at, strings.Join(slices.Sorted(maps.Keys(r.targets())), ", "))
	case len(set) > 1:
		p.add(p.line(at), "%s names %s; a consumer has one target, so make a consumer for each", at, strings.Join(set, " and "))
	}
	if r.Preset != "" {
		p.oneOf(at+".preset", r.Preset, "cloudevents", "debezium")
	}
	if r.Mode != "" {
		p.oneOf(at+".mode", r.Mode, "binary", "structured")
		if r.Preset == "debezium" {
			p.add(p.line(at+".mode"), "%s.mode is for CloudEvents, and preset debezium sends none; remove one of the two", at)
		}
	}
	for _, secret := range slices.Sorted(maps.Keys(r.SecretHeaders)) {
		for name := range r.Headers {
			if strings.EqualFold(name, secret) {
				p.add(p.line(at+".headers."+name), "%s: %s is in both headers and secret_headers; remove one of the two", at, name)
			}
		}
	}
	if _, given := p.lines[at+".timeout"]; given && (r.Timeout <= 0 || r.Timeout > relayTimeoutMax) {
		p.addAt(at+".timeout", "%s.timeout is %s; want more than 0s and at most %s", at, r.Timeout, relayTimeoutMax)
	}
	if _, given := p.lines[at+".concurrency"]; given && (r.Concurrency < 1 || r.Concurrency > relayConcurrencyMax) {
		p.addAt(at+".concurrency", "%s.concurrency is %d; want 1 to %d", at, r.Concurrency, relayConcurrencyMax)
	}
	if line, given := p.lines[at+".batch"]; given && !p.omits(at+".batch") {
		p.validateBatch(line, at, r)
	}
}

// validateBatch checks the size of batches, and refuses the settings that need a request for each event.
func (p *parser) validateBatch(line int, at string, r *Relay) {
	if r.Batch < 1 || r.Batch > relayBatchMax {
		p.add(line, "%s.batch is %d; want 1 to %d", at, r.Batch, relayBatchMax)
	}
	if r.Mode == "binary" || r.Preset == "debezium" {
		p.add(line, "%s.batch sends whole CloudEvents, unlike mode binary and preset debezium; remove one of the settings", at)
	}
	if len(r.Headers) > 0 || r.Topic != "" {
		p.add(line, "%s.batch excludes headers and topic, which belong to single events; remove them, and put fixed headers in secret_headers", at)
	}
}

// The largest values of a relay's settings.
const (
	relayTimeoutMax     = Duration(10 * time.Minute)
	relayConcurrencyMax = 256
	relayBatchMax       = 1000
)
