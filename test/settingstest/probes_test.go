package settingstest

import (
	"fmt"
	"slices"
	"strings"
)

// The ids of the events. All have the same subject, so they arrive in this order. early is written before the consumers
// exist, and second is the only one of the type order.changed.
const (
	early  = "00000000-0000-4000-8000-000000000000"
	first  = "00000000-0000-4000-8000-000000000001"
	second = "00000000-0000-4000-8000-000000000002"
	last   = "00000000-0000-4000-8000-000000000003"
)

// debeziumTopic is where the preset debezium sends the events.
const debeziumTopic = "outbox.event.order"

type object = map[string]any

// trial is one consumer. Its name is also that of its topic, queue or stream.
type trial struct {
	name     string
	kind     string
	consumer object
	to       object // the settings below to, or below queue
	address  string // the setting to.KIND

	read     []string // where the messages arrive
	want     []string // texts that the messages have
	not      []string // texts that they do not have
	parked   string   // text of a dead letter; "" if there is none
	repeated string   // text that the messages have more than once
}

// option adds options to the address.
func (tr *trial) option(query string) {
	if strings.Contains(tr.address, "?") {
		tr.address += "&" + query
	} else {
		tr.address += "?" + query
	}
}

func (tr *trial) wants(texts ...string) { tr.want = append(tr.want, texts...) }

// omits expects that a text, which may be the id of an event, does not arrive.
func (tr *trial) omits(text string) {
	tr.want, tr.not = slices.DeleteFunc(tr.want, func(wanted string) bool { return wanted == text }), append(tr.not, text)
}

// probe changes a trial that has no settings: it adds those that it covers, and their effect.
type probe struct {
	covers string // names separated by blanks: when, to.topic, or ?option
	change func(tr *trial)
}

// commonProbes are tried on every target and on queues. The services have those for logins and options.
var commonProbes = []probe{
	{"to queue", func(tr *trial) { tr.not = append(tr.not, early, "by-1", "in-north", givenUp, "hidden-value") }},
	{"types", func(tr *trial) { tr.consumer["types"] = object{"order.placed": nil}; tr.omits(second) }},
	{"when", func(tr *trial) { tr.consumer["when"] = "data.n != 2"; tr.omits(second) }},
	{"pattern", func(tr *trial) { tr.consumer["pattern"] = object{"detail": object{"n": []int{1, 3}}}; tr.omits(second) }},
	{"from", func(tr *trial) { tr.consumer["from"] = "beginning"; tr.wants(early) }},
	{"mode", func(tr *trial) { tr.consumer["mode"] = "notification"; tr.omits("north") }},
	{"recovered", func(tr *trial) {
		tr.consumer["types"], tr.consumer["recovered"], tr.want = object{"labels.*": nil}, true, []string{`"name":"written"`, `"name":"rewritten"`}
	}},
	{"view", func(tr *trial) {
		tr.consumer, tr.want = object{"view": "label"}, []string{`"document":{"name":"rewritten"}`}
	}},
	{"to.topic", func(tr *trial) { tr.to["topic"], tr.read = tr.name+"-{data.region}", []string{tr.name + "-north"} }},
	{"to.headers", func(tr *trial) {
		tr.to["headers"] = object{"x-region": "in-{data.region}"}
		tr.wants("x-region: in-north")
	}},
	{"to.key", func(tr *trial) {
		if slices.Contains([]string{"eventbridge", "nats", "queue", "rabbitmq", "webhook"}, tr.kind) { // no field has the key
			tr.to["key"], tr.want, tr.parked = "string(data.n + 1 / (data.n == 3 ? 0 : 1))", []string{first}, "division by zero"
			return
		}
		tr.to["key"] = "'by-' + string(data.n)"
		tr.wants("key: by-1")
	}},
	{"to.preset", func(tr *trial) {
		tr.to["preset"] = "debezium"
		if tr.omits("specversion"); !slices.Contains([]string{"sns", "sqs", "webhook"}, tr.kind) {
			tr.read = []string{debeziumTopic}
		}
	}},
	{"to.mode", func(tr *trial) {
		tr.to["mode"] = "structured"
		tr.wants(`"specversion":"1.0"`)
		tr.omits("specversion: ")
		if !strings.Contains("eventbridge kinesis sns sqs", tr.kind) { // these have no content type
			tr.wants("content-type: application/cloudevents+json")
		}
	}},
	{"to.mode", func(tr *trial) { tr.to["mode"] = "binary"; tr.wants("specversion: ") }},
	{"to.timeout", func(tr *trial) { tr.to["timeout"] = "3s"; tr.wants(givenUp) }},
	{"to.concurrency", func(tr *trial) {
		// Different keys and topics make different requests.
		tr.to["concurrency"], tr.to["key"] = 1, "string(data.n)"
		if tr.omits(overlapping); tr.kind != "webhook" {
			tr.to["topic"], tr.read = tr.name+"-{data.n}", nil
			for n := 1; n <= 3; n++ {
				tr.read = append(tr.read, fmt.Sprint(tr.name, "-", n))
			}
		}
	}},
	{"to.batch", func(tr *trial) {
		tr.to["batch"] = 10
		tr.wants("content-type: application/cloudevents-batch+json", `[{"specversion"`)
	}},
	{"to.secret_headers", func(tr *trial) {
		tr.to["secret_headers"] = object{"x-api-key": secret("hidden-value")}
		tr.wants("x-api-key: hidden-value")
	}},
	{"to.tombstones", func(tr *trial) {
		tr.consumer["types"], tr.to["tombstones"], tr.want = object{"notes.*": nil}, true, []string{nullValue}
	}},
}

// unsupported lists the settings that each kind refuses, and those that it warns about. A setting that a release has
// accepted must not move to the first list: the configuration would no longer start.
var unsupported = map[string]struct{ refused, warned string }{
	"eventbridge": {"batch headers mode secret_headers tombstones", ""},
	"kafka":       {"batch concurrency endpoint secret_headers timeout", ""},
	"kinesis":     {"batch headers mode secret_headers tombstones", ""},
	"nats":        {"batch concurrency endpoint secret secret_headers timeout tombstones", ""},
	"pubsub":      {"batch secret_headers tombstones", "region"},
	"queue":       {"batch concurrency endpoint headers mode preset secret secret_headers timeout tombstones topic", ""},
	"rabbitmq":    {"batch concurrency endpoint secret_headers timeout tombstones", ""},
	"redis":       {"batch concurrency endpoint mode secret secret_headers timeout tombstones", ""},
	"servicebus":  {"batch secret_headers tombstones", ""},
	"sns":         {"batch mode secret_headers tombstones", ""},
	"sqs":         {"batch mode secret_headers tombstones", ""},
	"webhook":     {"endpoint tombstones", "topic"},
}
