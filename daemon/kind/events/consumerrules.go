package events

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/event"
)

// consumerRules returns the rules of a relay or a queue.
func consumerRules(c *config.Consumer) relay.Rules {
	rules := relay.Rules{When: c.When, Pattern: c.Pattern, KeepsCopy: c.KeepsCopy() && mayReadDeletes(c)}
	switch {
	case c.To != nil:
		rules.Key, rules.Topic, rules.Headers = c.To.Key, c.To.Topic, c.To.Headers
	case c.Queue != nil:
		rules.Key = c.Queue.Key
	}
	return rules
}

// ColumnsOf returns the names of the columns that the rules of a consumer read.
func ColumnsOf(c *config.Consumer) (names []string) {
	for _, use := range consumerRules(c).Columns() {
		names = append(names, use.Column)
	}
	return names
}

// mayReadDeletes reports whether the types of a consumer may include the deletes of a table.
func mayReadDeletes(c *config.Consumer) bool {
	return len(c.Types) == 0 || slices.ContainsFunc(slices.Collect(maps.Keys(c.Types)), func(name string) bool {
		return strings.HasSuffix(name, ".*") || strings.HasSuffix(name, ".deleted")
	})
}

// consumerRoute compiles the rules of a relay or a queue.
func consumerRoute(name string, c *config.Consumer) (*relay.Route, error) {
	route, err := relay.NewRoute(consumerRules(c))
	if err != nil {
		return nil, consumerError(name, err)
	}
	return route, nil
}

// consumerError names the consumer in each problem of an error.
func consumerError(name string, err error) error {
	var errs []error
	for _, one := range kind.Flatten(err) {
		errs = append(errs, fmt.Errorf("events.consumers.%s: %w", name, one))
	}
	return errors.Join(errs...)
}

// impossibleRules returns a warning for each rule of a consumer that can never match.
func impossibleRules(where, name string, c *config.Consumer, route *relay.Route) (problems []kind.Problem) {
	for _, why := range route.Impossible(slices.Sorted(maps.Keys(c.Types))) {
		problems = append(problems, kind.Problem{Where: where, What: "events.consumers." + name + "." + why, Warning: true})
	}
	return problems
}

// Selection returns a function that returns why a relay or a queue does not select an event, or nothing if it does.
func Selection(_ context.Context, cfg *config.Config, name string) (func(*event.Envelope) []string, error) {
	types, err := LoadContracts(cfg)
	if err != nil {
		return nil, err
	}
	set, err := NewConsumers(cfg, types)
	if err != nil {
		return nil, err
	}
	consumer, err := set.Get(name)
	if err != nil {
		return nil, err
	}
	c := cfg.Events.Consumers[name]
	if c.To == nil && c.Queue == nil {
		return nil, fmt.Errorf("consumer %s reads events through the API; add to: with an address, or queue: {}, to events.consumers.%s", name, name)
	}
	route, err := consumerRoute(name, &c)
	if err != nil {
		return nil, err
	}
	return func(e *event.Envelope) []string {
		if !consumer.Wants(e.Type) {
			return []string{"types: the consumer does not read " + e.Type}
		}
		cast := consumer.Cast(*e)
		return route.Explain(&cast)
	}, nil
}
