package config

import (
	"strings"
	"testing"
)

func TestStrictContracts(t *testing.T) {
	env := lookup(map[string]string{"DATABASE_URL": "postgres://h/db"})
	c, err := Parse("l.yaml", []byte(minimal+"events: {contracts: {dir: events, strict: true}}\n"), env)
	if err != nil || !c.Events.Contracts.Strict {
		t.Errorf("strict with a folder: %v", err)
	}
	_, err = Parse("l.yaml", []byte(minimal+"events: {contracts: {strict: true}}\n"), env)
	if err == nil || !strings.Contains(err.Error(), "l.yaml:5: events.contracts.strict: no event type is declared; set events.contracts.dir") {
		t.Errorf("strict without a folder: %v", err)
	}
}
