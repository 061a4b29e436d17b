package natsstate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/journaltest"
	"github.com/lanternist/lanternist/test/natsproc"
	"github.com/lanternist/lanternist/test/natstest"
	"github.com/lanternist/lanternist/test/testplan"
)

const (
	patience = 3 * time.Minute
	promise  = "writes wait for the election and continue; no entry is lost or stored twice, and the fences hold"
	answer   = "nothing: the other servers elect a leader"
)

// bothStreams are the streams whose leaders fail, one after the other.
var bothStreams = []string{"KV_LANTERNIST", "LANTERNIST"}

func TestFaultSuiteOnThreeServers(t *testing.T) {
	testplan.Subject(t, "faults/journal")
	faults.Cause(t, faults.Fault{
		ID: "cluster-nats-take-overs", Area: "Journal",
		Fault:   "duties move between busy nodes on three NATS servers",
		Promise: "no write of an older term is stored after a take-over", Answer: "nothing: the former holder stops",
	})
	runSuite(t, natstest.StartCluster(t, 3).URL(), 3)
}

func TestFaultStreamLeaderKilled(t *testing.T) {
	testplan.Subject(t, "faults/journal")
	result := faults.Cause(t, faults.Fault{
		ID: "cluster-nats-leader-killed", Area: "Journal", Promise: promise, Answer: answer,
		Fault: "the NATS server that leads a cluster's stream is killed",
	})
	ctx, cancel := context.WithTimeout(t.Context(), 3*patience)
	defer cancel()
	servers, err := natsproc.Start(ctx, t.TempDir(), 3)
	check(t, err)
	t.Cleanup(func() { servers.Close() })
	d := deploy(t, servers.URL())
	for _, stream := range bothStreams {
		leader, err := servers.StreamLeader(ctx, stream)
		check(t, err)
		d.survive(result, stream, func() { check(t, leader.Kill()) })
		check(t, leader.Start())
	}
	d.verify()
}

func TestFaultStreamLeaderCutOff(t *testing.T) {
	testplan.Subject(t, "faults/journal")
	result := faults.Cause(t, faults.Fault{
		ID: "cluster-nats-leader-cut-off", Area: "Journal", Promise: promise, Answer: answer,
		Fault: "the NATS server that leads a cluster's stream is cut off from the other servers, but not from the nodes",
	})
	servers := natstest.StartDivisibleCluster(t, 3)
	d := deploy(t, servers.URL())
	for _, stream := range bothStreams {
		leader := servers.StreamLeader(t, stream)
		d.connectTo(leader.URL())
		var heal func() error
		d.survive(result, stream, func() { heal = servers.CutOff(leader) })
		check(t, heal())
	}
	d.verify()
}

// deployment has two nodes. The holder of Source appends to the journal, and counts the entries in the control store.
type deployment struct {
	*testing.T
	states  []*State
	stop    func()
	lease   atomic.Pointer[cluster.Lease]
	written atomic.Uint64 // the last entry whose append and count were acknowledged
}

func deploy(t *testing.T, url string) *deployment {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	d := &deployment{T: t, stop: func() { cancel(); running.Wait() }}
	for _, name := range []string{"a", "b"} {
		s := open(t, Config{URL: url, Replicas: 3})
		d.states = append(d.states, s)
		m, err := cluster.Join(ctx, s, cluster.Config{Node: name}, quiet)
		check(t, err)
		running.Go(func() { m.Run(ctx) })
		running.Go(func() {
			for ctx.Err() == nil {
				if err := d.lead(ctx, s, m); ctx.Err() == nil && !errors.Is(err, cluster.ErrFenced) {
					t.Errorf("node %s: %v", name, err)
					return
				}
			}
		})
	}
	t.Cleanup(d.stop)
	d.awaitWrites()
	return d
}

func (d *deployment) lead(ctx context.Context, s *State, m *cluster.Member) error {
	lease, err := m.Campaign(ctx, cluster.Source, cluster.Claim{})
	if err != nil {
		return err
	}
	d.lease.Store(lease)
	store, err := s.Control(ctx, lease.Duty)
	if err != nil {
		return err
	}
	defer store.Close()
	log, err := s.Log(ctx, lease.Duty)
	if err != nil {
		return err
	}
	defer log.Close()
	acknowledged := d.written.Load()
	_, last, err := log.Bounds(ctx)
	if err == nil && last < acknowledged {
		return fmt.Errorf("the journal ends with %d, but %d was acknowledged", last, acknowledged)
	}
	for err == nil { // without Confirm, so only the fences stop it
		last++
		if err = log.Append(ctx, last, journaltest.Entry(last)); err == nil {
			count := fmt.Append(nil, last)
			err = control.Apply(ctx, store, control.Op{Key: "x", Value: count}, control.Op{Key: "y", Value: count})
		}
		if err == nil {
			d.written.Store(last)
		}
	}
	if errors.Is(err, cluster.ErrFenced) {
		select {
		case <-lease.Lost():
		case <-ctx.Done():
		}
	}
	return err
}

func (d *deployment) awaitWrites() {
	d.Helper()
	want := d.written.Load() + 10
	devstack.Eventually(d.T, patience, func() error {
		if got := d.written.Load(); got < want && !d.Failed() {
			return fmt.Errorf("entry %d of %d is written", got, want)
		}
		return nil
	})
}

// connectTo moves the connections of both nodes to one server.
func (d *deployment) connectTo(url string) {
	for _, s := range d.states {
		devstack.Eventually(d.T, patience, func() error {
			if s.conn.ConnectedUrl() == url {
				return nil
			}
			if s.conn.IsConnected() {
				s.conn.ForceReconnect()
			}
			return errors.New("connected to another server")
		})
	}
}

// survive causes a fault under traffic. While it lasts, the duty also moves to the other node.
func (d *deployment) survive(result *faults.Result, stream string, cause func()) {
	d.Helper()
	d.awaitWrites()
	lease := d.lease.Load()
	cause()
	begin := time.Now()
	d.awaitWrites()
	result.Recovered(time.Since(begin))
	result.Notef("leader of %s: %s, %d take-overs", stream, time.Since(begin).Round(100*time.Millisecond), d.lease.Load().Term()-lease.Term())

	lease = d.lease.Load()
	if err := lease.Release(d.Context(), map[string]string{"a": "b", "b": "a"}[lease.Duty().Node]); err != nil {
		d.Logf("the member releases the duty later: %v", err)
	}
	devstack.Eventually(d.T, patience, func() error {
		if d.lease.Load() == lease {
			return errors.New("the duty has not moved")
		}
		return nil
	})
	d.awaitWrites()
}

func (d *deployment) verify() {
	d.awaitWrites()
	d.stop()
	ctx, cancel := context.WithTimeout(d.Context(), patience)
	defer cancel()
	_, store, log := take(d.T, d.states[0])
	first, last, err := log.Bounds(ctx)
	if err != nil || first != 1 || last < d.written.Load() {
		d.Fatalf("the journal has %d-%d, %v; want 1-%d", first, last, err, d.written.Load())
	}
	for sequence := first; sequence <= last; sequence++ {
		if entry, err := log.Read(ctx, sequence); err != nil || !bytes.Equal(entry, journaltest.Entry(sequence)) {
			d.Fatalf("entry %d: %d bytes, %v", sequence, len(entry), err)
		}
	}
	var counts []uint64
	check(d.T, store.List(ctx, "", func(_ string, value []byte) error {
		counts = append(counts, 0)
		_, err := fmt.Sscan(string(value), &counts[len(counts)-1])
		return err
	}))
	if len(counts) != 2 || counts[0] != counts[1] || counts[0] < d.written.Load() || counts[0] > last {
		d.Errorf("the counts are %v, with %d entries acknowledged and %d stored", counts, d.written.Load(), last)
	}
}
