package client_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestInboxErrors checks that errors name the problem and what to do.
func TestInboxErrors(t *testing.T) {
	conn := devstack.Postgres(t).Conn(t.Context())
	once := func(consumer, id, offset string) error {
		return pgx.BeginFunc(t.Context(), conn, func(tx pgx.Tx) error {
			_, err := client.Once(t.Context(), tx, consumer, id, offset)
			return err
		})
	}
	if err := once("billing", "1", "1"); err == nil || !strings.Contains(err.Error(), "client.CreateInbox") {
		t.Errorf("without an inbox: %v", err)
	}
	if err := client.CreateInbox(t.Context(), conn); err != nil {
		t.Fatal(err)
	}
	for _, c := range [][3]string{{"", "1", "1"}, {"billing", "", "1"}, {"billing", "1", ""}, {"billing", "1", "812.3"}, {"billing", "1", "-1"}} {
		if err := once(c[0], c[1], c[2]); err == nil || !strings.Contains(err.Error(), "such as 53215233; got '"+c[0]+"', '"+c[1]+"' and '"+c[2]+"'") {
			t.Errorf("%q: %v", c, err)
		}
	}
	if _, err := client.PruneInbox(t.Context(), conn, "billing", "yesterday"); err == nil || !strings.Contains(err.Error(), "got 'billing' and 'yesterday'") {
		t.Errorf("prune: %v", err)
	}
}

// TestCreateInboxTogether creates the inbox from several processes at once, in a schema of the search path. Its functions
// find the table whatever the search path of a later session is.
func TestCreateInboxTogether(t *testing.T) {
	db := devstack.Postgres(t)
	db.Exec("CREATE SCHEMA service", "ALTER DATABASE "+db.Name()+" SET search_path = service")
	var group errgroup.Group
	for range 4 {
		conn := db.Conn(t.Context())
		group.Go(func() error { return client.CreateInbox(t.Context(), conn) })
	}
	if err := group.Wait(); err != nil {
		t.Fatal(err)
	}
	db.Exec("SET search_path = public; SELECT service.lanternist_once('billing', '1', '7-2'), service.lanternist_prune_inbox('billing', '7')")
	var rows int
	if err := db.Conn(t.Context()).QueryRow(t.Context(), "SELECT count(*) FROM service.lanternist_inbox").Scan(&rows); err != nil || rows != 1 {
		t.Errorf("%d rows, %v", rows, err)
	}
}

// message is an event of the simulation.
type message struct {
	id     string
	offset int64
	key    int
}

// partition is a part of a broker's topic.
type partition struct {
	log   []int // messages, by their index
	next  int   // what the member reads next
	acked int   // where it continues after a crash
}

// simulation has a relay, a broker with two partitions, and a group of members that share a database.
type simulation struct {
	t      *testing.T
	pool   *pgxpool.Pool
	random *rand.Rand

	messages    []message
	sent, saved int   // of the relay: how far it is, and its checkpoint
	letters     []int // its dead letters, in the order of the messages
	partitions  [2]partition

	// candidate is an offset before which the relay sends nothing again. It can be passed to PruneInbox when all
	// partitions are acknowledged up to ends.
	candidate int64
	ends      [2]int
	pruned    int64
}

// TestInboxRandomly delivers events through crashes of the relay and the members, with repetitions, another order among
// keys, and dead letters that are redriven late. Each event must take effect exactly once, although the inbox is pruned.
func TestInboxRandomly(t *testing.T) {
	db := devstack.Postgres(t)
	pool, err := pgxpool.New(t.Context(), db.URL())
	if err != nil {
		t.Fatal(err)
	}
	defer pool.Close()
	if err := client.CreateInbox(t.Context(), pool); err != nil {
		t.Fatal(err)
	}
	db.Exec("CREATE TABLE effects (event_id text)")
	s := &simulation{t: t, pool: pool, random: rand.New(rand.NewPCG(testplan.Seed(t), 0))}
	for i := range 400 {
		s.messages = append(s.messages, message{id: fmt.Sprintf("event-%d", i), offset: int64(1000 + i/3*7), key: s.random.IntN(8)}) // three have the same offset
	}
	for !s.done() {
		switch n := s.random.IntN(20); {
		case n < 3:
			s.send()
		case n < 4:
			s.saved = s.sent
		case n < 5 && (s.random.IntN(8) == 0 || s.sent == len(s.messages)):
			s.redrive()
		case n < 7:
			s.prune()
		default:
			s.receive(&s.partitions[s.random.IntN(2)])
		}
	}
	var effects, events, left int
	err = pool.QueryRow(t.Context(), "SELECT count(*), count(DISTINCT event_id), (SELECT count(*) FROM lanternist_inbox) FROM effects").Scan(&effects, &events, &left)
	if err != nil {
		t.Fatal(err)
	}
	deliveries := len(s.partitions[0].log) + len(s.partitions[1].log)
	t.Logf("%d deliveries of %d events, %d ids pruned, %d left", deliveries, len(s.messages), s.pruned, left)
	if effects != len(s.messages) || events != effects {
		t.Errorf("%d effects of %d events, want %d", effects, events, len(s.messages))
	}
	if s.pruned == 0 || deliveries == len(s.messages) {
		t.Error("the simulation had no repetitions, or pruned nothing")
	}
}

// done reports whether everything was delivered and acknowledged.
func (s *simulation) done() bool {
	done := s.sent == len(s.messages) && len(s.letters) == 0
	for _, p := range s.partitions {
		done = done && p.acked == len(p.log)
	}
	return done
}

// send makes the relay send the next events, in the order of each key. It may crash, and then continues from its
// checkpoint.
func (s *simulation) send() {
	slice := make([]int, min(1+s.random.IntN(6), len(s.messages)-s.sent))
	for i := range slice {
		slice[i] = s.sent + i
	}
	order := s.random.Perm(8)
	slices.SortStableFunc(slice, func(a, b int) int { return order[s.messages[a].key] - order[s.messages[b].key] })
	for _, m := range slice {
		if s.random.IntN(25) == 0 {
			s.sent = s.saved
			return
		}
		held := slices.ContainsFunc(s.letters, func(l int) bool { return s.messages[l].key == s.messages[m].key })
		switch {
		case slices.Contains(s.letters, m):
		case held || s.random.IntN(30) == 0:
			s.letters = append(s.letters, m)
			slices.Sort(s.letters)
		default:
			s.deliver(m)
		}
	}
	s.sent += len(slice)
}

func (s *simulation) deliver(m int) {
	p := &s.partitions[s.messages[m].key%2]
	p.log = append(p.log, m)
}

// redrive sends the oldest dead letter. If the relay crashes before it has removed the letter, it can be sent again at
// any time.
func (s *simulation) redrive() {
	if len(s.letters) == 0 {
		return
	}
	s.deliver(s.letters[0])
	if s.random.IntN(4) > 0 {
		s.letters = s.letters[1:]
	}
}

// prune follows the description of PruneInbox.
func (s *simulation) prune() {
	for i, p := range s.partitions {
		if p.acked < s.ends[i] {
			return
		}
	}
	deleted, err := client.PruneInbox(s.t.Context(), s.pool, "billing", fmt.Sprint(s.candidate))
	if err != nil {
		s.t.Fatal(err)
	}
	s.pruned += deleted
	s.candidate = 0
	if s.saved > 0 {
		s.candidate = s.messages[s.saved-1].offset
	}
	if len(s.letters) > 0 {
		s.candidate = min(s.candidate, s.messages[s.letters[0]].offset)
	}
	for i, p := range s.partitions {
		s.ends[i] = len(p.log)
	}
}

// errCrash ends a transaction before its commit.
var errCrash = errors.New("crash")

// receive makes a member handle the next message of a partition. It may crash before the commit or before the
// acknowledgement. Sometimes, another member handles the same message at the same time.
func (s *simulation) receive(p *partition) {
	if p.next == len(p.log) {
		p.acked = p.next
		return
	}
	m := s.messages[p.log[p.next]]
	members := 1 + s.random.IntN(4)/3
	crash := s.random.IntN(15) == 0
	var group errgroup.Group
	for range members {
		group.Go(func() error { return s.handle(s.t.Context(), m, crash) })
	}
	switch err := group.Wait(); {
	case crash && errors.Is(err, errCrash) || err == nil && s.random.IntN(15) == 0:
		p.next = p.acked
	case err != nil:
		s.t.Fatal(err)
	default:
		p.next++
		if s.random.IntN(3) == 0 {
			p.acked = p.next
		}
	}
}

// handle is what a consumer does with a message.
func (s *simulation) handle(ctx context.Context, m message, crash bool) error {
	return pgx.BeginFunc(ctx, s.pool, func(tx pgx.Tx) error {
		first, err := client.Once(ctx, tx, "billing", m.id, fmt.Sprint(m.offset))
		if err == nil && first {
			_, err = tx.Exec(ctx, "INSERT INTO effects VALUES ($1)", m.id)
		}
		if err == nil && crash {
			err = errCrash
		}
		return err
	})
}
