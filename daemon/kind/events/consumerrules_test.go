package events

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/event"
)

func TestCheckNamesConsumers(t *testing.T) {
	cfg := &config.Config{}
	cfg.Events.Consumers = map[string]config.Consumer{
		"broken": {When: "subject", Queue: &config.Queue{Key: "data."}},
		"idle":   {When: "false", Queue: &config.Queue{}},
	}
	got := fmt.Sprint(checkQueues(cfg))
	for _, want := range []string{"broken: when:", "broken: key:", "idle.when matches no event"} {
		if !strings.Contains(got, "events.consumers."+want) {
			t.Errorf("problems %s, want %q", got, want)
		}
	}
}

func TestSelectionNamesTheField(t *testing.T) {
	cfg := &config.Config{}
	cfg.Events.Consumers = map[string]config.Consumer{
		"customs": {Pattern: map[string]any{"detail.country": []any{"DE"}}, Queue: &config.Queue{}},
	}
	explain, err := Selection(t.Context(), cfg, "customs")
	if err != nil {
		t.Fatal(err)
	}
	for data, want := range map[string]string{`{"country":"DE"}`: "", `{"country":"AT"}`: `pattern: detail.country is "AT", want "DE"`} {
		if got := strings.Join(explain(&event.Envelope{Data: []byte(data)}), "; "); got != want {
			t.Errorf("%s: %q, want %q", data, got, want)
		}
	}
}
