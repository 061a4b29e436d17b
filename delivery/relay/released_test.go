package relay_test

import (
	"encoding/json"
	"fmt"
	"os"
	"testing"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/test/relaytest"
)

// The fixture has the dead letters of a relay of release 5451cac with the key data.k. e101 was refused, and e102 waits.
func TestReleasedLettersHoldTheirKey(t *testing.T) {
	text, err := os.ReadFile("testdata/letters-format1.json")
	if err != nil {
		t.Fatal(err)
	}
	var stored map[string][]byte
	if err := json.Unmarshal(text, &stored); err != nil {
		t.Fatal(err)
	}
	c, target := relaytest.NewChain(t), &broker{}
	c.Restore(stored)
	c.Append(relaytest.Event{Subject: "t", Data: `{"k":"b"}`})
	c.Append(relaytest.Event{Subject: "t", Data: `{"k":"a"}`})
	p, stop := c.Start(target, relay.Rules{Key: "data.k"})
	defer stop()
	c.Finish(p)
	if got := fmt.Sprint(target.numbers()); got != "map[b:[1]]" {
		t.Errorf("%s have arrived while the key is held", got)
	}
	redrive(t, c, p)
	if got := fmt.Sprint(target.numbers()); got != "map[a:[101 102 2] b:[1]]" {
		t.Errorf("%s have arrived after the redrive", got)
	}
}
