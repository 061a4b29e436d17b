package postgres

import (
	"errors"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestIsCopy(t *testing.T) {
	at := func(deployment, journal, home string, second int64) locatedGeneration {
		return locatedGeneration{
			Info:       sink.Info{Deployment: deployment, Created: time.Unix(second, 0)},
			Checkpoint: sink.Checkpoint{JournalID: journal, Time: time.Unix(second, 0)},
			Here:       home == "here", Elsewhere: home == "elsewhere",
		}
	}
	dumped := at("other", "j", "elsewhere", 2)
	for name, c := range map[string]struct {
		all  []locatedGeneration // the first is judged
		want bool
	}{
		"dumped":                       {[]locatedGeneration{dumped}, true},
		"half built, and dumped":       {[]locatedGeneration{at("other", "", "", 2), dumped}, true},
		"rebuilt after the dump":       {[]locatedGeneration{dumped, at("own", "k", "here", 3)}, true},
		"of an earlier release":        {[]locatedGeneration{at("third", "l", "", 2), dumped}, false},
		"own, and restored":            {[]locatedGeneration{at("own", "k", "elsewhere", 2)}, false},
		"continued here":               {[]locatedGeneration{dumped, at("other", "l", "here", 3)}, false},
		"continued under another name": {[]locatedGeneration{dumped, at("upgraded", "j", "here", 3)}, false},
		"restored together":            {[]locatedGeneration{dumped, at("own", "k", "elsewhere", 3)}, false},
		"restored, and own continued":  {[]locatedGeneration{dumped, at("own", "k", "here", 1)}, false},
	} {
		if got := c.all[0].isCopy(c.all, []string{"own"}); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestUpgradeAndFailoverMakeNoCopy(t *testing.T) {
	testplan.Subject(t, "upgrades")
	t.Parallel()
	ctx := t.Context()
	server := devstack.PostgresServer(t, servers.PostgresOptions{Version: "15"})
	db := server.Database()
	s := storeIn(t, db, sinktest.View(t))
	g, err := s.Create(ctx, sink.Info{Number: 1, Deployment: "other"})
	if err != nil {
		t.Fatal(err)
	}
	if err := g.SaveCheckpoint(ctx, sink.Checkpoint{}); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(server.Stop(ctx), server.Upgrade(ctx, "15"), server.Start(ctx)); err != nil {
		t.Fatal(err)
	}
	standby := server.Standby(t)
	standby.Promote()
	c := storeIn(t, db.Same(standby), sinktest.View(t)).client
	if got := ask(t, c.pool, `SELECT (checkpoint ->> 'home' = `+thisHome+`)::text FROM `+c.table(generationsTable)); got != "true" {
		t.Errorf("the home is this database: %s", got)
	}
	if copies, err := c.Copies(ctx, []string{"own"}); err != nil || len(copies) > 0 {
		t.Errorf("got %v, %v", copies, err)
	}
}
