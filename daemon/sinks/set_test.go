package sinks

import (
	"errors"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
)

func TestOpenReportsEverySinkThatFails(t *testing.T) {
	cfg, err := parseWith(t.TempDir(), `redis: {url: "redis://cache.invalid"}
postgres: {url: "postgres://views.invalid/shop"}
elasticsearch: {url: "http://search.invalid"}`)
	if err != nil {
		t.Fatal(err)
	}
	failures := map[string]error{Cache: errors.New("cache"), Search: errors.New("search")}
	var set Set
	err = set.OpenWith(cfg, func(name string, _ *sink.Circuit) (Sink, error) { return nil, failures[name] })
	if !errors.Is(err, failures[Cache]) || !errors.Is(err, failures[Search]) || !slices.Equal(set.Names(), Names{Postgres}) {
		t.Errorf("open are %v; error: %v", set.Names(), err)
	}
}
