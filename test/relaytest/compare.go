package relaytest

import (
	"fmt"
	"maps"
	"slices"
)

// Delivery is an event as a consumer has received it.
type Delivery struct {
	Key    string
	Change string // names the change that the event is about, uniquely within its key
	ID     string // of the event
}

// Comparison is what Compare has found. Each text names a key and a change.
type Comparison struct {
	Events     int      // different changes that have arrived
	Duplicates []string // further deliveries of a change. They are allowed
	Lost       []string // changes that have never arrived
	Reordered  []string // deliveries that break the order of their key
	OtherID    []string // duplicates whose id is not that of the first delivery
	SharedID   []string // deliveries whose id an earlier delivery of another change has
	Unknown    []string // deliveries of changes that were never committed
}

// Compare compares what one consumer of a target has received, in the order of arrival, with the changes that were
// committed, in commit order for each key.
//
// The order of a key is kept if each delivery is either the change after that of the delivery before, or a repetition: a
// change that is not later than that. So the first deliveries of all changes are in order, and whoever repeats a change
// also repeats all changes after it. At the end, the latest change of the key has arrived last. A consumer that keeps only
// the latest state of each key is correct then, without recognizing duplicates. 1 2 3 2 3 4 and 1 1 2 are in order.
// 1 3 2, 1 2 1 3 and 1 2 1 are not. Lost changes are reported once and do not count for the order.
func Compare(committed map[string][]string, received []Delivery) Comparison {
	var c Comparison
	ofKey, owner := map[string][]Delivery{}, map[string]Delivery{}
	for _, d := range received {
		ofKey[d.Key] = append(ofKey[d.Key], d)
		first, known := owner[d.ID]
		switch {
		case !known:
			owner[d.ID] = d
		case first.Key != d.Key || first.Change != d.Change:
			c.SharedID = append(c.SharedID, fmt.Sprintf("%s has the id %s of %s", d, d.ID, first))
		}
	}
	for _, key := range slices.Sorted(maps.Keys(committed)) {
		c.compareKey(key, committed[key], ofKey[key])
		delete(ofKey, key)
	}
	for _, key := range slices.Sorted(maps.Keys(ofKey)) {
		c.compareKey(key, nil, ofKey[key])
	}
	return c
}

// compareKey compares the deliveries of one key.
func (c *Comparison) compareKey(key string, committed []string, received []Delivery) {
	ids := map[string]string{} // of the first deliveries, by change
	for _, d := range received {
		switch id, known := ids[d.Change]; {
		case !slices.Contains(committed, d.Change):
			c.Unknown = append(c.Unknown, d.String())
		case !known:
			ids[d.Change] = d.ID
			c.Events++
		default:
			c.Duplicates = append(c.Duplicates, d.String())
			if id != d.ID {
				c.OtherID = append(c.OtherID, fmt.Sprintf("%s has the id %s, and had %s", d, d.ID, id))
			}
		}
	}
	place := map[string]int{} // of a change among those that have arrived, from 1
	for _, change := range committed {
		if _, arrived := ids[change]; arrived {
			place[change] = len(place) + 1
		} else {
			c.Lost = append(c.Lost, Delivery{Key: key, Change: change}.String())
		}
	}
	before := Delivery{Key: key, Change: "the beginning"}
	for _, d := range received {
		if place[d.Change] == 0 {
			continue // it is unknown
		}
		if place[d.Change] > place[before.Change]+1 {
			c.Reordered = append(c.Reordered, fmt.Sprintf("%s after %s", d, before.Change))
		}
		before = d
	}
	if place[before.Change] < len(place) {
		c.Reordered = append(c.Reordered, fmt.Sprintf("%s at the end", before))
	}
}

// Err returns an error that has all findings except allowed duplicates, or nil.
func (c Comparison) Err() error {
	var text string
	for _, kind := range []struct {
		name string
		list []string
	}{
		{"lost", c.Lost}, {"out of order", c.Reordered}, {"repeated with another id", c.OtherID}, {"with the id of another change", c.SharedID}, {"never committed", c.Unknown},
	} {
		if n := len(kind.list); n > 0 {
			text += fmt.Sprintf("\n%d %s: %q", n, kind.name, kind.list[:min(n, maxShown)])
		}
	}
	if text == "" {
		return nil
	}
	return fmt.Errorf("%d events have arrived:%s", c.Events, text)
}

// maxShown is the largest number of findings of each kind in an error.
const maxShown = 20

// String returns the key and the change.
func (d Delivery) String() string { return d.Key + ": " + d.Change }
