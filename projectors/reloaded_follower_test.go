package projectors

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/devstack"
)

// endWatch is another source's log. It reports each call of Bounds.
type endWatch struct {
	journal.Log
	asked chan struct{}
}

func (l endWatch) Bounds(ctx context.Context) (first, last uint64, err error) {
	select {
	case l.asked <- struct{}{}:
	default:
	}
	return l.Log.Bounds(ctx)
}

func (endWatch) Close() error { return nil }

// A view moves to a node whose journal and mirror are behind its checkpoint. It continues without a rebuild.
func TestViewContinuesOnAMirrorThatIsBehind(t *testing.T) {
	ctx, view, sink := t.Context(), compile(t, orderView), newMemory()
	leader, node := newSource(t, view), newSource(t, view)
	log := endWatch{leader.engine, make(chan struct{}, 1)}
	var err error
	node.journal, err = journal.OpenFollowing(ctx, log, catalog, node.log)
	check(t, err)
	defer node.journal.Close()
	<-log.asked
	catchUp := func() {
		for next := node.journal.Head().Offset.Sequence() + 1; next <= leader.journal.Head().Offset.Sequence(); next++ {
			b, err := node.journal.Follow(ctx, next)
			check(t, err)
			check(t, ingest.Apply(node.mirror, b))
		}
	}
	check(t, node.mirror.Begin().Commit(event.NewOffset(1, 0), 0, true))

	first := leader.runner(view, sink)
	stop := leader.run(first)
	leader.reach(first, leader.commit(insert(customers, "1", "Ada"), insert(orders, "1", "1", "new")))
	following(t, first)
	_ = stop()

	second := node.runner(view, sink)
	defer node.run(second)()
	devstack.Eventually(t, time.Minute, func() error {
		if len(log.asked) == 0 {
			return errors.New("the runner has not asked for the journal's end")
		}
		return nil
	})
	end := leader.commit(update(customers, "1", "Bea"))
	catchUp()
	node.reach(second, end)
	wantComposed(t, second, `{"id":"1","status":"new","customer":{"name":"Bea"}}`)
	if infos, err := sink.Generations(ctx); err != nil || len(infos) != 1 || infos[0].Number != 1 {
		t.Errorf("the sink has the generations %+v: %v", infos, err)
	}
}
