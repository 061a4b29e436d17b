package events

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/config"
)

func TestConsumerOfANewRuleNeedsARestart(t *testing.T) {
	file := filepath.Join(t.TempDir(), "rules.yaml")
	cfg := &config.Config{}
	cfg.Events.Rules = []string{file}
	cfg.Events.Consumers = map[string]config.Consumer{"big": {Types: map[string]int{"order.big": 0}}}
	declare := func(event string) { write(t, file, "event: "+event+"\non: public.a\ndata: after\n") }
	declare("order.small")
	types, err := LoadContracts(cfg)
	if err != nil {
		t.Fatal(err)
	}
	rules, err := ReadRules(cfg, types)
	if err := errors.Join(err, rules.checkNeeds(cfg, "big", nil)); err != nil || len(rules.ChangedFiles(cfg)) > 0 {
		t.Fatalf("with the rules of the start: %v, %v", err, rules.ChangedFiles(cfg))
	}
	declare("order.big")
	if err := rules.checkNeeds(cfg, "big", nil); err == nil || !strings.Contains(err.Error(), "order.big is made by a new rule") {
		t.Errorf("with a new rule: %v", err)
	}
	if changed := rules.ChangedFiles(cfg); len(changed) != 1 || changed[0].Name != "events.rules" {
		t.Errorf("changed are %v", changed)
	}
}
