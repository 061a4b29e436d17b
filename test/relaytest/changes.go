package relaytest

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

func table(id uint32, name string) *row.Schema {
	text := row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}
	return &row.Schema{
		ID: id, Version: 1, OID: 1000 + id, Namespace: "public", Name: name, Key: []int{0}, Identity: 'd',
		Columns: []row.Column{{Name: "id", Type: text, NotNull: true}, {Name: "customer", Type: text}},
	}
}

var tables = map[string]*row.Schema{"orders": table(1, "orders"), "items": table(2, "items")}

// Tables has the definitions of the tables orders and items. Both have the text columns id and customer.
type Tables struct{}

// Schema implements journal.Schemas.
func (Tables) Schema(id uint32) (*row.Schema, bool) {
	for _, s := range tables {
		if s.ID == id {
			return s, true
		}
	}
	return nil, false
}

// Changes returns the events of a transaction. A row is written as its id and its customer, such as 1a. The forms are
// "orders +1a" (insert), "orders 1a>2b" (update), "orders -1a" (delete), "orders truncate" and "gap".
func Changes(texts ...string) (events []event.Event) {
	rowOf := func(text string) row.Row { return row.Of(new(text[:1]), new(text[1:])) }
	for i, text := range texts {
		name, change, _ := strings.Cut(text, " ")
		ev := event.Event{Schema: tables[name], Ordinal: uint32(i)}
		switch before, after, update := strings.Cut(change, ">"); {
		case text == "gap":
			ev.Op, ev.Prefix, ev.Content = event.Gap, event.GapPrefix, []byte(`{"reasons":["slot-lost"]}`)
		case change == "truncate":
			ev.Op = event.Truncate
		case update:
			ev.Op, ev.Before, ev.BeforeComplete, ev.After = event.Update, rowOf(before), true, rowOf(after)
		case change[0] == '+':
			ev.Op, ev.After = event.Insert, rowOf(change[1:])
		default:
			ev.Op, ev.Before, ev.BeforeComplete = event.Delete, rowOf(change[1:]), true
		}
		events = append(events, ev)
	}
	return events
}

// ChangeText returns the text from which Changes makes an event with the given type and data.
func ChangeText(eventType string, data []byte) string {
	var d struct{ Before, After struct{ ID, Customer string } }
	if err := json.Unmarshal(data, &d); err != nil {
		return fmt.Sprintf("%s %s: %v", eventType, data, err)
	}
	before, after := d.Before.ID+d.Before.Customer, d.After.ID+d.After.Customer
	switch name, op, _ := strings.Cut(eventType, "."); op {
	case "created":
		return name + " +" + after
	case "updated":
		return name + " " + before + ">" + after
	case "deleted":
		return name + " -" + before
	case "truncated":
		return name + " truncate"
	}
	return eventType
}

// OrderCase is a transaction whose first event is refused.
type OrderCase struct {
	Name, Key  string   // Key is the expression of the consumer
	Held, Free []string // the changes that must wait, in order, and those that follow them and must not
}

// OrderCases are the ways in which an event waits for one with another key.
var OrderCases = []OrderCase{
	{"primary key", "", []string{"orders +1a", "orders 1a>1b", "orders 1b>2b", "orders 2b>2c"}, []string{"orders +3a"}},
	{"old key used again", "", []string{"orders 1a>2a", "orders +1b"}, []string{"orders +3a"}},
	{"new key was used", "", []string{"orders -2a", "orders 1b>2b", "orders +1c"}, []string{"orders +3a"}},
	{"value of key", "data.after.customer", []string{"orders +1a", "orders 1a>1b", "orders +2b"}, []string{"orders +3c"}},
	{"primary key and value of key", "data.after.customer", []string{"orders +1a", "orders 1a>2b"}, []string{"orders +3c"}},
	{"before TRUNCATE", "", []string{"orders +1a", "orders truncate", "orders +2a"}, []string{"items +1a"}},
	{"after TRUNCATE", "", []string{"orders truncate", "orders +1a"}, []string{"items +1a", "items truncate"}},
	{"TRUNCATE with key", "data.after.customer", []string{"orders +1a", "orders truncate", "orders +2b"}, []string{"items +1c"}},
	{"before a gap", "", []string{"orders +1a", "gap", "items +1a"}, nil},
	{"after a gap", "data.after.customer", []string{"gap", "items +1a"}, nil},
}
