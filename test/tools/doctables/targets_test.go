package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/test/relaytest"
)

const page = "../../../docs/events/targets.md"

// addresses has one of each target, and two if they have different capabilities. Nothing connects to them.
var addresses = map[string][]relay.Address{
	"kafka":    {{URL: "kafka://kafka.example/orders"}},
	"rabbitmq": {{URL: "amqp://rabbitmq.example?queue=orders"}},
	"nats":     {{URL: "nats://nats.example/orders"}},
	"redis":    {{URL: "redis://redis.example?stream=orders"}},
	"sqs": {
		{URL: "https://sqs.eu-central-1.amazonaws.com/123456789012/orders", Secret: "id:key"},
		{URL: "https://sqs.eu-central-1.amazonaws.com/123456789012/orders.fifo", Secret: "id:key"},
	},
	"sns": {
		{URL: "arn:aws:sns:eu-central-1:123456789012:orders", Secret: "id:key"},
		{URL: "arn:aws:sns:eu-central-1:123456789012:orders.fifo", Secret: "id:key"},
	},
	"kinesis":     {{URL: "arn:aws:kinesis:eu-central-1:123456789012:stream/orders", Secret: "id:key"}},
	"eventbridge": {{URL: "arn:aws:events:eu-central-1:123456789012:event-bus/orders", Secret: "id:key"}},
	"pubsub":      {{URL: "projects/shop/topics/orders"}},
	"servicebus":  {{URL: "https://shop.servicebus.windows.net/orders", Secret: "policy:key"}},
	"webhook":     {{URL: "https://partner.example/hooks"}},
}

// TestPage compares the table in the docs with what the targets declare.
func TestPage(t *testing.T) {
	none := filepath.Join(t.TempDir(), "none")
	for name, value := range map[string]string{"AWS_CONFIG_FILE": none, "AWS_SHARED_CREDENTIALS_FILE": none, "AWS_PROFILE": "", "AWS_EC2_METADATA_DISABLED": "true"} {
		t.Setenv(name, value)
	}
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(text), begin("relays"))
	table, _, _ = strings.Cut(table, end)
	rows := map[string]string{}
	for line := range strings.Lines(table) {
		name, _, _ := strings.Cut(strings.TrimPrefix(line, "| `"), "`")
		rows[name] = line
	}
	for kind, list := range addresses {
		var all []relay.Capabilities
		for _, address := range list {
			target, err := events.OpenTarget(t.Context(), kind, address)
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, target.Capabilities())
			if err := target.Close(); err != nil {
				t.Error(err)
			}
		}
		if want := " | " + strings.Join(declared(kind, all), " | ") + " | "; !strings.Contains(rows[kind], want) {
			t.Errorf("%s declares%s\nthe table has %s\nrun make relays", kind, want, rows[kind])
		}
	}
}

// TestUpdate writes a page from reports.
func TestUpdate(t *testing.T) {
	dir := t.TempDir()
	write := func(name string, r relaytest.Report) {
		t.Helper()
		text, err := json.Marshal(r)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("1.json", relaytest.Report{Target: "sqs", Server: "A 1", Tests: map[string]relaytest.Outcome{"order": relaytest.Passed, "duplicates": relaytest.Skipped}})
	write("2.json", relaytest.Report{
		Target: "sqs", Server: "A 2", Capabilities: relay.Capabilities{Order: true, Deduplicate: true},
		Tests: map[string]relaytest.Outcome{"order": relaytest.Failed, "duplicates": relaytest.Passed},
	})
	before := "text\n" + begin("relays") + "| Target | Address |\n|---|---|\n| `sqs` | URL |\n"
	file := filepath.Join(dir, "page.md")
	for _, test := range []struct{ before, want, problem string }{
		{before + end + "more\n", "text\n" + begin("relays") + "| Target | Address | Order of a key | Drops duplicates | Largest message | Tested against |\n|---|---|---|---|---|---|\n" +
			"| `sqs` | URL | if `.fifo` | if `.fifo`, within 5 minutes | any | A 1, A 2; fails these tests: order |\n" + end + "more\n", ""},
		{before, before, "no place for the table"},
		{before + "| `nats` | URL |\n" + end, before + "| `nats` | URL |\n" + end, "no report of nats"},
	} {
		if err := os.WriteFile(file, []byte(test.before), 0o600); err != nil {
			t.Fatal(err)
		}
		for range 2 { // the second time, the table is complete
			if err := update("relays", dir, file); err != nil && (test.problem == "" || !strings.Contains(err.Error(), test.problem)) || err == nil && test.problem != "" {
				t.Errorf("error %v, want %q", err, test.problem)
			}
			got, err := os.ReadFile(file)
			if err != nil || string(got) != test.want {
				t.Errorf("%v\ngot  %s\nwant %s", err, got, test.want)
			}
		}
	}
}
