package cache

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// View is what a Store needs to know of a view: its name, the hash of its definition, and its cache section.
type View interface {
	Name() string
	Hash() string
	Cache() *views.CacheOptions
}

// Store keeps the documents of one view in Redis. It implements sink.Store and is safe for concurrent use. A
// process must have one Store for each view, apart from those that Redefined returns, because a Store remembers how
// many writes Redis should have.
type Store struct {
	client  *Client
	view    string
	hash    string
	ttl     time.Duration
	lookups []string
	key     string // begins all keys of the view
	*viewState
}

var _ sink.Store = (*Store)(nil)

// Store returns the store of the view. It does no I/O. The view must have a cache section.
func (c *Client) Store(view View) *Store {
	options := view.Cache()
	s := &Store{
		client:    c,
		view:      view.Name(),
		hash:      view.Hash(),
		ttl:       options.TTL,
		key:       c.viewKey(view.Name()),
		viewState: newViewState(),
	}
	for _, l := range options.Lookups {
		s.lookups = append(s.lookups, l.Name())
	}
	return s
}

// Pushbacks counts how often Redis did not answer a write in time, or was busy.
func (s *Store) Pushbacks() uint64 { return s.client.pushbacks.Load() }

func (s *Store) liveKey() string        { return s.key + "live" }
func (s *Store) generationsKey() string { return s.key + "generations" }

// record is what Redis keeps of a generation besides its documents.
type record struct {
	Format   int    `json:"format"`
	Identity string `json:"identity"` // random, to distinguish generations of the same number
	Hash     string `json:"hash"`
	Binding  string `json:"binding,omitempty"` // older versions store none, and ignore it
	// Definition is the text whose hash is Hash. Records that an older version wrote have none.
	Definition string    `json:"definition,omitempty"`
	Epoch      string    `json:"epoch"`
	Deployment string    `json:"deployment,omitempty"`
	Behavior   int       `json:"behavior,omitempty"`
	Lookups    []string  `json:"lookups"`
	Created    time.Time `json:"created"`
	// Evictions is the last report at which the generation had all its keys. Older versions store none, and ignore it.
	Evictions evictions `json:"evictions,omitzero"`
}

// recordFormat is the layout of keys and values that this package writes.
const recordFormat = 1

func decodeRecord(number int, text string) (record, error) {
	var r record
	switch err := jsonrecord.Decode([]byte(text), recordFormat, &r); {
	case errors.Is(err, jsonrecord.ErrNewer):
		return r, sink.Fatalf("run the version that wrote it, or choose another redis.prefix", "generation %d: %w", number, err)
	case err != nil:
		return r, errTaken(fmt.Errorf("generation %d: record %q: %w", number, text, err))
	case r.Format < recordFormat:
		return r, errTaken(fmt.Errorf("generation %d: record %q has no format", number, text))
	}
	return r, nil
}

// pointer is the live generation, with what a read needs to know of it.
type pointer struct {
	text   string // "<number>:<identity>", as Redis has it
	number int
	keys   keys
	record record
}

func splitPointer(text string) (number int, identity string, err error) {
	n, identity, ok := strings.Cut(text, ":")
	number, err = strconv.Atoi(n)
	if err != nil || !ok {
		return 0, "", fmt.Errorf("pointer to the live generation is %q", text)
	}
	return number, identity, nil
}

// Generations lists what the store holds. One whose removal was interrupted has no Hash.
func (s *Store) Generations(ctx context.Context) ([]sink.Info, error) {
	var records *redis.MapStringStringCmd
	var live *redis.StringCmd
	_, err := commandsOf(s.client).TxPipelined(ctx, func(p redis.Pipeliner) error {
		records, live = p.HGetAll(ctx, s.generationsKey()), p.Get(ctx, s.liveKey())
		return nil
	})
	if err != nil && !errors.Is(err, redis.Nil) {
		return nil, s.classify("list generations", err)
	}
	if _, _, err := splitPointer(live.Val()); err != nil && live.Err() == nil {
		return nil, s.classify("list generations", errTaken(fmt.Errorf("key %s does not name a generation", s.liveKey())))
	}
	infos := make([]sink.Info, 0, len(records.Val()))
	for field, text := range records.Val() {
		number, err := strconv.Atoi(field)
		if err != nil {
			return nil, s.classify("list generations", errTaken(fmt.Errorf("key %s has the field %q", s.generationsKey(), field)))
		}
		r, err := decodeRecord(number, text)
		if err != nil {
			return nil, s.classify("list generations", err)
		}
		if p := s.live.Load(); p != nil && p.number == number && p.record.Hash != r.Hash { // it was relabeled
			s.live.CompareAndSwap(p, nil)
		}
		infos = append(infos, sink.Info{
			Number: number, Hash: r.Hash, Definition: r.Definition, Epoch: r.Epoch, Deployment: r.Deployment, Created: r.Created,
			Binding: r.Binding, Behavior: r.Behavior, Live: live.Val() == pointerText(number, r.Identity),
		})
	}
	slices.SortFunc(infos, func(a, b sink.Info) int { return a.Number - b.Number })
	return infos, nil
}

func pointerText(number int, identity string) string { return strconv.Itoa(number) + ":" + identity }

// Create creates an empty generation. It first removes what exists under that number.
func (s *Store) Create(ctx context.Context, info sink.Info) (sink.Generation, error) {
	check, err := s.checkEvictions(ctx, 0)
	if err == nil {
		err = s.policyRefusal(check)
	}
	if err == nil {
		err = s.removeUnrecorded(ctx)
	}
	if err != nil {
		return nil, s.classify("create generation", err)
	}
	if err := s.Retire(ctx, info.Number); err != nil {
		return nil, err
	}
	r := record{
		Format: recordFormat, Identity: newIdentity(), Hash: info.Hash, Binding: info.Binding, Definition: info.Definition, Epoch: info.Epoch, Deployment: info.Deployment,
		Behavior: info.Behavior, Lookups: s.lookups, Created: info.Created, Evictions: check.evictions,
	}
	text, err := json.Marshal(r)
	if err != nil {
		return nil, s.classify("create generation", err)
	}
	k := generationKeys(s.key, info.Number)
	err = s.change(ctx, command{"hset", s.generationsKey(), info.Number, text}, command{"set", k.identity, r.Identity}, command{"set", k.writes, 0})
	if err != nil {
		return nil, s.classify("create generation", err)
	}
	g := s.opened(sink.Info{Number: info.Number}, r, 0)
	g.Sending(0)
	g.Writes.fillsFrom.Store(0) // no other process has written it
	return g, nil
}

func newIdentity() string {
	var b [16]byte
	rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}

// Open returns an existing generation.
func (s *Store) Open(ctx context.Context, number int) (sink.Generation, error) {
	r, ok, err := s.record(ctx, number)
	if err != nil {
		return nil, s.classify("open generation", err)
	}
	if !ok {
		return nil, s.classify("open generation", errGone(number))
	}
	k := generationKeys(s.key, number)
	values, err := commandsOf(s.client).MGet(ctx, k.identity, k.writes, s.liveKey()).Result()
	if err != nil {
		return nil, s.classify("open generation", err)
	}
	writes, ok := parseWrites(values[1])
	if values[0] != r.Identity || !ok {
		return nil, s.classify("open generation", errGone(number))
	}
	live := values[2] == pointerText(number, r.Identity) && !s.peeked.Load()
	return s.opened(sink.Info{Number: number, Live: live}, r, writes), nil
}

// errGone is the error of a generation that was removed or evicted, wholly or in part. A runner does not repeat the call.
func errGone(number int) error {
	return fmt.Errorf("%d: %w: %w", number, sink.ErrNoGeneration, sink.ErrLost)
}

// opened returns a generation for which Redis has just returned a count of writes.
func (s *Store) opened(info sink.Info, r record, writes int64) *generation {
	term, fresh := s.term.Load(), &counts{begun: writes}
	fresh.seen.Store(writes)
	if term != 0 {
		fresh.fillsFrom.Store(math.MaxUint64) // until the checkpoint is read under the term
	}
	if s.peeked.Load() {
		term = 0
	}
	session := s.Sessions.Open(info, r.Identity, term, fresh, func(last *counts) bool { return last.seen.Load() <= writes })
	return &generation{store: s, number: info.Number, record: r, keys: generationKeys(s.key, info.Number), session: session}
}

// record reads the record of a generation. It returns false if there is none, or if it cannot be decoded.
func (s *Store) record(ctx context.Context, number int) (record, bool, error) {
	text, err := commandsOf(s.client).HGet(ctx, s.generationsKey(), strconv.Itoa(number)).Result()
	if errors.Is(err, redis.Nil) {
		return record{}, false, nil
	}
	if err != nil {
		return record{}, false, err
	}
	r, err := decodeRecord(number, text)
	return r, err == nil, err
}

// Promote sends readers to the generation.
func (s *Store) Promote(ctx context.Context, number int) error {
	r, ok, err := s.record(ctx, number)
	if err != nil {
		return s.classify("promote generation", err)
	}
	if !ok {
		return s.classify("promote generation", errGone(number))
	}
	if err := s.requireWhole(ctx, r.Identity, 0); err != nil {
		return s.classify("promote generation", err)
	}
	seen := int64(0)
	if session := s.Of(number, r.Identity); session != nil {
		seen = session.Writes.seen.Load()
	}
	k := generationKeys(s.key, number)
	return s.classify("promote generation", s.Sessions.Promote(number, func() error {
		n, err := s.runUnder(ctx, s.term.Load(), promoteScript, []string{s.liveKey(), k.identity, k.writes}, number, r.Identity, seen)
		if n == scriptLost {
			return fmt.Errorf("%d: %w", number, sink.ErrLost)
		}
		return err
	}))
}

// classify adds the view, the operation and the class to an error.
func (s *Store) classify(operation string, err error) error {
	return classify("cache "+s.view+": "+operation, err)
}

// parseWrites reads the counter of writes as MGET or a script gave it.
func parseWrites(v any) (int64, bool) {
	text, ok := v.(string)
	if !ok {
		return 0, false
	}
	n, err := strconv.ParseInt(text, 10, 64)
	return n, err == nil
}
