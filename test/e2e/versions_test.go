package e2e

import (
	"testing"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/natstest"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestPostgresVersions runs the shop with the supported versions of Postgres, except the one of all other tests.
func TestPostgresVersions(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	for _, version := range []string{"14", "16", "17", "18"} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			smoke(t, options{database: devstack.Postgres(t, devstack.Version(version))})
		})
	}
}

func TestJetStreamJournal(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	smoke(t, options{journal: `{url: "` + natstest.Start(t, 8<<20).URL() + `", stream: shop}`})
}

// smoke loads and changes the shop, restarts the daemon in between, and compares the documents.
func smoke(t *testing.T, o options) {
	in := installShop(t, o, small)
	tr := in.startTraffic(randomSource(t).Uint64(), busyRate())
	d := in.start()
	d.ready()
	d.Kill()
	d = in.start()
	d.ready()
	d.stop()
	d = in.start()
	d.ready()
	tr.stop()
	d.reach()
	t.Logf("%d documents compared", in.compare(shop.Truth))
	d.nothingParked()
	d.stop()
}
