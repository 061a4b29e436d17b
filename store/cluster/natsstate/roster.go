package natsstate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/cluster"
)

// rosterCache has the duties and heartbeats as of one revision of the bucket. Bringing it up to date costs one request,
// and one more for each key that has changed.
type rosterCache struct {
	mu       sync.Mutex
	revision uint64
	written  uint64                // the revision of this process's last change of the roster
	duties   map[string]storedDuty // by subject
	nodes    map[string]cluster.Node
}

type storedDuty struct {
	cluster.Duty
	revision uint64
}

// scan reads the changes of the roster. It holds no lock during a request, so a lost one delays no other scan.
func (s *State) scan(ctx context.Context) error {
	filter := s.subject(strings.TrimSuffix(rosterPrefix, "/")) + ".>"
	for {
		revision, written := s.roster.revisions()
		msg, err := s.bucket.Stream.GetMsg(ctx, revision+1, jetstream.WithGetMsgSubject(filter))
		switch end := errors.Is(err, jetstream.ErrMsgNotFound); {
		case end && revision < written:
			return fmt.Errorf("a server that lacks revision %d answers as the leader: %w", written, nats.ErrStaleConnection)
		case end:
			return nil
		case err != nil:
			return err
		}
		isDuty := strings.HasPrefix(msg.Subject, s.subject(strings.TrimSuffix(dutyPrefix, "/"))+".")
		if err := s.roster.apply(msg, isDuty); err != nil {
			return fmt.Errorf("read %s: %w", msg.Subject, err)
		}
	}
}

// publishRoster stores a message of the roster. Other messages of its batch come before it.
func (s *State) publishRoster(ctx context.Context, msgs ...*nats.Msg) error {
	before, _ := s.roster.revisions()
	revision, err := s.publish(ctx, msgs...)
	if err != nil {
		return err
	}
	c := &s.roster
	c.mu.Lock()
	defer c.mu.Unlock()
	if revision <= before { // the bucket was restored or created again
		c.revision, c.written, c.duties, c.nodes = 0, 0, nil, nil
	}
	if !slices.Contains(msgs[len(msgs)-1].Header[headerOperation], "DEL") { // a marker expires, so a scan may miss it
		c.written = max(c.written, revision)
	}
	return nil
}

func (c *rosterCache) revisions() (read, written uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.revision, c.written
}

func (c *rosterCache) apply(msg *jetstream.RawStreamMsg, isDuty bool) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.duties == nil {
		c.duties, c.nodes = map[string]storedDuty{}, map[string]cluster.Node{}
	}
	switch {
	case msg.Sequence <= c.revision: // another scan was faster
		return nil
	case isMarker(msg):
		delete(c.duties, msg.Subject)
		delete(c.nodes, msg.Subject)
	case isDuty:
		d := storedDuty{revision: msg.Sequence}
		if err := jsonrecord.Decode(msg.Data, jsonrecord.First, &d.Duty); err != nil {
			return err
		}
		c.duties[msg.Subject] = d
	default:
		var n cluster.Node
		if err := jsonrecord.Decode(msg.Data, jsonrecord.First, &n); err != nil {
			return err
		}
		c.nodes[msg.Subject] = n
	}
	c.revision = msg.Sequence
	return nil
}

// cachedDuty returns a duty as of the last scan.
func (s *State) cachedDuty(name string) storedDuty {
	s.roster.mu.Lock()
	defer s.roster.mu.Unlock()
	return s.roster.duties[s.subject(dutyPrefix+name)]
}

// dutyAt returns a duty. It scans first unless the cache has a term, or a later one.
func (s *State) dutyAt(ctx context.Context, name string, term uint64) (storedDuty, error) {
	if d := s.cachedDuty(name); d.Term >= term {
		return d, nil
	}
	err := s.scan(ctx)
	return s.cachedDuty(name), err
}

func (c *rosterCache) snapshot() (r cluster.Roster) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, d := range c.duties {
		r.Duties = append(r.Duties, d.Duty)
	}
	for _, n := range c.nodes {
		r.Nodes = append(r.Nodes, n)
	}
	slices.SortFunc(r.Duties, func(a, b cluster.Duty) int { return cmp.Compare(a.Name, b.Name) })
	slices.SortFunc(r.Nodes, func(a, b cluster.Node) int { return cmp.Compare(a.Name, b.Name) })
	return r
}
