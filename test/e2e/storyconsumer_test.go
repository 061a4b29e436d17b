package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"path/filepath"
	"reflect"
	"slices"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"

	lanternist "github.com/lanternist/lanternist/client"
)

// storyConsumer reads order.placed in one version, from the first event on. Its connection is interrupted repeatedly.
type storyConsumer struct {
	in      *installation
	name    string // in the configuration
	version int
	random  *rand.Rand
	cancel  context.CancelFunc
	ended   chan error // receives the reason for its end

	events []*lanternist.Event
	cuts   int
}

var (
	errLastOrder  = errors.New("the last order has come")
	errStartAgain = errors.New("the consumer starts again")
)

func consumerAt(version int) string { return fmt.Sprintf("at_v%d", version) }

// consume follows events beside the test.
func (in *installation) consume(version int, seed uint64) *storyConsumer {
	ctx, cancel := context.WithCancel(in.t.Context())
	c := &storyConsumer{in: in, name: consumerAt(version), version: version, random: rand.New(rand.NewPCG(seed, 0)), cancel: cancel, ended: make(chan error, 1)}
	go func() { c.ended <- c.follow(ctx) }()
	return c
}

// follow reads events until it returns errLastOrder. Sometimes it closes the connection after some events, or starts
// again and knows only the last one's offset.
func (c *storyConsumer) follow(ctx context.Context) error {
	var connection net.Conn
	transport := &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, network, address string) (_ net.Conn, err error) {
		connection, err = (&net.Dialer{}).DialContext(ctx, network, address)
		return connection, err
	}}
	client, err := lanternist.New(lanternist.Config{URL: c.in.base, HTTP: &http.Client{Transport: transport}})
	if err != nil {
		return err
	}
	query, left := lanternist.EventQuery{Consumer: c.name, From: "0"}, 0
	err = errStartAgain
	for errors.Is(err, errStartAgain) {
		left = c.random.IntN(400)
		err = client.Follow(ctx, query, func(e *lanternist.Event) error {
			c.events, query.From = append(c.events, e), e.Offset
			if e.Subject == "order-0" {
				return errLastOrder
			}
			if left--; left == 0 {
				c.cuts++
				left = c.random.IntN(400)
				if c.random.IntN(2) == 0 {
					return errStartAgain
				}
				_ = connection.Close() // the daemon's end may have closed it
			}
			return nil
		})
	}
	return err
}

// judge waits for the last event, and compares all events with the placed orders.
func (c *storyConsumer) judge(want []*placed) {
	t := c.in.t
	t.Helper()
	limit := time.AfterFunc(reachWithin, c.cancel)
	defer limit.Stop()
	defer c.cancel()
	if err := <-c.ended; !errors.Is(err, errLastOrder) {
		t.Errorf("%s ended after %d of %d events: %v", c.name, len(c.events), len(want), err)
	}
	t.Logf("%s was given %d events, and cut off %d times beside the daemon's ends", c.name, len(c.events), c.cuts)
	schema, err := jsonschema.NewCompiler().Compile(filepath.Join(c.in.dir, fmt.Sprintf("events/order.placed/v%d.json", c.version)))
	if err != nil {
		t.Fatal(err)
	}
	var ids []string
	for i, e := range c.events {
		if i == len(want) {
			t.Errorf("%s was given %d events, want %d", c.name, len(c.events), len(want))
			break
		}
		if err := want[i].compare(e, c.version, schema); err != nil {
			t.Errorf("%s: event %d, %s at %s: %v", c.name, i, e.ID, e.Offset, err)
			break
		}
		ids = append(ids, e.ID)
	}
	if pages := c.pages(); !slices.Equal(pages, ids) {
		t.Errorf("%s: pages have %d events, and not those that were followed", c.name, len(pages))
	}
	slices.Sort(ids)
	if n := len(slices.Compact(ids)); n != len(want) {
		t.Errorf("%s was given %d ids, want %d", c.name, n, len(want))
	}
}

// compare returns an error if an event does not match the order.
func (p *placed) compare(e *lanternist.Event, version int, schema *jsonschema.Schema) error {
	var data any
	if err := json.Unmarshal(e.Data, &data); err != nil {
		return err
	}
	switch want := p.data(version); {
	case e.Type != "order.placed" || e.Version != version || string(e.Metadata) != "null":
		return fmt.Errorf("it is %s v%d with metadata %s", e.Type, e.Version, e.Metadata)
	case !reflect.DeepEqual(data, any(want)):
		return fmt.Errorf("it says %s, want %v, written in v%d", e.Data, want, p.version)
	case p.event != "" && e.ID != p.event:
		return fmt.Errorf("the shop calls it %s", p.event)
	}
	return schema.Validate(data)
}

// pages returns the ids of all events that the consumer can read, page by page.
func (c *storyConsumer) pages() (ids []string) {
	c.in.t.Helper()
	for from, next := "", "0"; next != from; {
		from = next
		var page struct {
			Events []exported
			Next   string
		}
		if err := c.in.get(fmt.Sprintf("/v1/events?consumer=%s&limit=1000&from=%s", c.name, from), &page); err != nil {
			c.in.t.Fatal(err)
		}
		for _, e := range page.Events {
			ids = append(ids, e.ID)
		}
		next = page.Next
	}
	return ids
}
