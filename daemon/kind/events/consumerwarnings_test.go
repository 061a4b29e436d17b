package events

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/row"
)

func TestConsumerWarnings(t *testing.T) {
	tables := []*row.Schema{{Namespace: "public", Name: "orders"}, {Namespace: "public", Name: "items"}}
	hook, queue := config.NewSecret("https://a.example/"), &config.Queue{}
	keyed := func(key string) *config.Queue { return &config.Queue{Key: key} }
	for i, c := range []struct {
		consumer config.Consumer
		want     string
	}{
		{config.Consumer{Queue: keyed("data.after.id")}, "key.id"},
		{config.Consumer{Queue: keyed("string(data.after.id)"), Types: map[string]int{"orders.*": 0}}, "orders.deleted"},
		{config.Consumer{To: &config.Relay{Topic: "orders.{data.after.country}"}}, "topic"},
		{config.Consumer{Queue: keyed("data.after.id"), Types: map[string]int{"orders.created": 0}}, ""},
		{config.Consumer{Queue: keyed("data.after.id"), When: "data.after.paid"}, ""},
		{config.Consumer{Queue: keyed("key.id")}, ""},
		{config.Consumer{Queue: keyed("data.order_id")}, ""},
		{config.Consumer{Queue: keyed("coalesce(data.after.id, data.before.id)")}, ""},
		{config.Consumer{Queue: keyed("coalesce(data.after.id, 'none')")}, ""},
		{config.Consumer{Queue: queue, From: "existing", When: "data.after.paid || data.before.paid"}, ""},
		{config.Consumer{To: &config.Relay{Webhook: hook, Headers: map[string]string{"Authorization": "Bearer s3cret"}}}, "secret_headers"},
		{config.Consumer{To: &config.Relay{Webhook: hook, Headers: map[string]string{"Idempotency-Key": "{event_id}"}}}, ""},
	} {
		cfg := &config.Config{}
		cfg.Events.Consumers = map[string]config.Consumer{"hook": c.consumer}
		switch got := Warnings(cfg, tables); {
		case c.want == "" && len(got) == 0:
		case c.want == "" || len(got) != 1 || !got[0].Warning || !strings.Contains(got[0].What, c.want) || strings.Contains(got[0].What, "s3cret"):
			t.Errorf("case %d: got %+v, want %q", i, got, c.want)
		}
	}
}

func TestFilterThatBreaksACopyIsRefused(t *testing.T) {
	const when, corrected = "data.after.paid", "data.after == null || (data.after.paid) || data.before != null && (data.before.paid)"
	queue := &config.Queue{}
	for i, c := range []struct {
		consumer config.Consumer
		refused  bool
	}{
		{config.Consumer{Queue: queue, When: when, From: "existing"}, true},
		{config.Consumer{To: &config.Relay{Tombstones: true}, When: when, Types: map[string]int{"orders.*": 0}}, true},
		{config.Consumer{Queue: queue, When: corrected, From: "existing"}, false},
		{config.Consumer{Queue: queue, When: when}, false},
		{config.Consumer{Queue: queue, When: when, From: "existing", Types: map[string]int{"orders.existing": 0, "orders.created": 0}}, false},
	} {
		cfg := &config.Config{}
		cfg.Events.Consumers = map[string]config.Consumer{"copy": c.consumer}
		if got := CheckRoutes(cfg); (len(got) > 0) != c.refused || c.refused && (got[0].Warning || !strings.HasSuffix(got[0].What, corrected)) {
			t.Errorf("case %d: got %+v", i, got)
		}
	}
}
