package cdc_test

import (
	"errors"
	"testing"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
)

// When a new table comes in the stream, the reader queries the catalog. If the query is lost on its way to the server,
// the reader must not wait for the answer for ever.
func TestReaderAsksAgainWhenTheCatalogIsSilent(t *testing.T) {
	s := newSource(t, devstack.Postgres(t), plainTable, `CREATE TABLE later (id int PRIMARY KEY)`)
	s.setup()
	proxy, url := faultproxy.ForURL(t, s.cfg.URL)
	s.cfg.URL, s.cfg.ReceiveTimeout = url, 3*time.Second
	st := s.follow(cdc.Start{})
	s.Exec(`INSERT INTO t VALUES (1, 'a')`)
	st.transactions(1)

	before := proxy.Stats().Connections
	proxy.Vanish(faultproxy.ToServer)
	s.Exec(`INSERT INTO later VALUES (1)`)
	devstack.Eventually(t, patience, func() error {
		if proxy.Stats().Connections == before {
			return errors.New("the reader still waits for the answer")
		}
		return nil
	})
	proxy.Cut() // the server would hold the slot for the connection that was given up, until it noticed
	if err := proxy.Heal(); err != nil {
		t.Fatal(err)
	}
	if all := st.transactions(2); len(all) != 2 || say(all[1]) != "[I later {1}]" {
		t.Errorf("delivered %s", describeAll(all))
	}
}
