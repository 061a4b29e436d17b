package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// parted has the steps whose effect has parts, and within how many parts of each the daemon is killed.
var parted = map[projectors.Step]int{
	projectors.StepFilling:         2, // pieces
	projectors.StepAdoptingLetters: 2, // letters of the generation that was promoted, and of the one that was live
	projectors.StepRetiring:        1, // between the documents and the letters
}

// moments returns the places of a change where the daemon is killed: before the first step, within those that have
// parts, and after each step.
func moments(kind projectors.Kind, sink string) (all []string) {
	for i, step := range kind.Steps() {
		place := "part." + sink + "/" + string(kind) + "/" + string(step)
		if i == 0 {
			all = append(all, place)
		}
		for n := range parted[step] {
			switch {
			case sink == "cache" && step == projectors.StepAdoptingLetters: // no dead letters in Redis
			case kind == projectors.KindRollback && step == projectors.StepRetiring: // nothing to retire
			default:
				all = append(all, fmt.Sprintf("%s/within#%d", place, n+1))
			}
		}
		all = append(all, place+"/done")
	}
	switch {
	case sink == "search":
		all = append(all, "search/promote/refreshed")
	case kind == projectors.KindRebuild:
		all = append(all, "cache/retire/marked", "cache/retire/emptied")
	}
	return all
}

const (
	partRows   = 2500 // more than two pieces
	poisonedID = "7"  // Elasticsearch refuses the document
	partTruth  = `SELECT p.id::text, jsonb_build_object('id', p.id, 'name', p.name, 'qty', p.qty, 'maker',
		CASE WHEN m.id IS NULL THEN NULL ELSE jsonb_build_object('name', m.name) END)
		FROM parts p LEFT JOIN makers m ON m.id = p.maker_id`
	partView = `view: part
from: public.parts
fields:
  id:
  name:
  qty:
  maker: {one: public.makers, on: {id: maker_id}, fields: {name: }}
`
)

// TestFaultKilledAtEveryStep kills the daemon at each step of a rebuild and of a rollback, in both sinks. The next
// start must find or build one complete live generation, and remove everything that was half done.
func TestFaultKilledAtEveryStep(t *testing.T) {
	testplan.Subject(t, "faults/kills")
	t.Parallel()
	sections := map[string]string{"search": "search: {mappings: {qty: {type: integer}}}\n", "cache": "cache: {}\n"}
	for sink, section := range sections {
		t.Run(sink, func(t *testing.T) {
			t.Parallel()
			result := faults.Cause(t, faults.Fault{
				ID: "killed-at-every-step-" + sink, Area: "Process", Fault: "The daemon is killed at each step of a rebuild and of a rollback in " + sink,
				Promise: "The next start finds or makes one complete live generation with all its dead letters, and leaves nothing of what was half done.",
				Answer:  "`lanternist rebuild VIEW` again, if `lanternist status` shows the old generation",
			})
			in := install(t, options{tables: []string{"public.parts", "public.makers"}, views: map[string][]byte{"part": []byte(partView + section)}})
			in.database.Exec(fmt.Sprintf(`
				CREATE TABLE makers (id int PRIMARY KEY, name text);
				CREATE TABLE parts (id int PRIMARY KEY, name text, qty text, maker_id int);
				INSERT INTO makers SELECT i, 'maker ' || i FROM generate_series(1, 20) i;
				INSERT INTO parts SELECT i, 'part ' || i, i %% 9, i %% 25 FROM generate_series(1, %d) i;
				UPDATE parts SET qty = 'many' WHERE id = %s`, partRows, poisonedID))
			path := harness.Binary(t)
			k := killing{installation: in, binary: path, sink: sink}
			// From now on an older generation is kept, for rollbacks and to be retired.
			k.start("").changeUninterrupted(projectors.KindRebuild)
			result.Notef("%d kills", k.everywhere())
		})
	}
}

// killing kills the daemons of an installation.
type killing struct {
	*installation
	binary string
	sink   string
	serial int
	d      *daemon
}

// start starts a daemon that ends at a place, and checks that its sink is complete.
func (k *killing) start(place string) *killing {
	k.t.Helper()
	k.d = k.startBinary(k.binary, faultpoint.Variable+"="+place)
	k.d.ready()
	k.checkComplete()
	return k
}

// everywhere kills the daemon at every place of every kind of change. The daemon that starts after a kill is killed at
// the next place.
func (k *killing) everywhere() (kills int) {
	k.d.Kill()
	for _, kind := range []projectors.Kind{projectors.KindRebuild, projectors.KindRollback} {
		for _, place := range moments(kind, k.sink) {
			if !strings.HasPrefix(place, "part.") { // a place of the sink: first remove the rest of the last kill
				k.start("").d.Kill()
			}
			k.start(place)
			k.write()
			if a, err := k.ask(http.MethodPost, "/v1/views/part/"+string(kind), nil); err == nil && a.status != http.StatusAccepted {
				k.t.Fatalf("%s: status %d: %s", kind, a.status, a.body)
			}
			if code := k.d.exit(readyWithin); code != -1 {
				k.t.Fatalf("the daemon ended with %d at %s, it was to be killed", code, place)
			}
			k.one(k.held())
			k.write()
			kills++
			if k.t.Failed() {
				k.t.Fatalf("after a kill at %s", place)
			}
		}
	}
	k.start("")
	for _, kind := range []projectors.Kind{projectors.KindRebuild, projectors.KindRollback, projectors.KindRebuild} {
		k.changeUninterrupted(kind)
	}
	k.checkComplete()
	k.d.stop()
	return kills
}

// changeUninterrupted makes a change that is not interrupted.
func (k *killing) changeUninterrupted(kind projectors.Kind) {
	k.t.Helper()
	args := []string{"rebuild", "part"}
	if kind == projectors.KindRollback {
		args = append(args, "--rollback")
	}
	if code, stdout, stderr := k.run(args...); code != 0 {
		k.t.Fatalf("%s exited with %d:\n%s%s", kind, code, stdout, stderr)
	}
}

// write updates, inserts and deletes rows in both tables.
func (k *killing) write() {
	k.serial++
	k.database.Exec(fmt.Sprintf(`
		UPDATE parts SET name = 'part ' || id || ' after %[1]d' WHERE id %% 100 = %[1]d %% 100;
		INSERT INTO parts VALUES (%[2]d, 'new', 1, 3);
		DELETE FROM parts WHERE id = %[2]d - 3;
		UPDATE makers SET name = 'maker after %[1]d' WHERE id = 1 + %[1]d %% 20`, k.serial, partRows+k.serial))
}

// generation is a generation in a sink.
type generation struct {
	live bool
	keys int // number of its keys or indices; at least 1
}

// one checks that exactly one generation is live, and returns its number.
func (k *killing) one(held map[int]generation) (live int) {
	k.t.Helper()
	for number, g := range held {
		if !g.live {
			continue
		}
		if live != 0 {
			k.t.Errorf("generations %d and %d are live", live, number)
		}
		live = number
	}
	if live == 0 {
		k.t.Errorf("no generation is live: %+v", held)
	}
	return live
}

// checkComplete checks that there is one complete live generation, and at most one for a rollback. Nothing else may be in the
// sink or among the dead letters.
func (k *killing) checkComplete() {
	k.t.Helper()
	k.settle()
	held := k.held()
	live := k.one(held)
	var known struct {
		Sinks map[string][]projectors.GenerationStatus `json:"sinks"`
	}
	if err := k.get("/v1/views/part/generations", &known); err != nil {
		k.t.Fatal(err)
	}
	for _, g := range known.Sinks[k.sink] {
		if _, ok := held[g.Number]; !ok || g.Live != (g.Number == live) {
			k.t.Errorf("generation %+v is held as %+v", g, held)
		}
		if g.Refusal != "" && !g.Live {
			k.t.Errorf("generation %d stays and %s", g.Number, g.Refusal)
		}
	}
	if len(known.Sinks[k.sink]) != len(held) || len(held) > 2 {
		k.t.Errorf("the sink holds %+v, the daemon knows %+v", held, known)
	}
	k.documentsAreRight()
	k.lettersAreRight(live, held)
}

// settle waits until the projector has applied everything committed. A read with a token would be refused, because
// there is a dead letter.
func (k *killing) settle() {
	k.t.Helper()
	token := parseLSN(k.t, k.position())
	devstack.Eventually(k.t, reachWithin, func() error {
		k.d.alive()
		// A waiting request makes the source send its position.
		if _, err := k.askSink("/v1/views/part/none", token.String(), "1s"); err != nil {
			return err
		}
		for _, p := range k.status().Projectors {
			if at := parseLSN(k.t, p.LSN); at < token || p.State != "running" {
				return fmt.Errorf("%s is %s at %s, want %s: %s", p.Projector, p.State, at, token, p.Error)
			}
		}
		return nil
	})
}

func (k *killing) documentsAreRight() {
	k.t.Helper()
	conn := k.database.Conn(k.t.Context())
	defer conn.Close(k.t.Context())
	rows, err := conn.Query(k.t.Context(), partTruth)
	if err != nil {
		k.t.Fatal(err)
	}
	var got documents
	if k.sink == "search" {
		got = k.searchDocuments("part")
		got[poisonedID] = nil
	} else {
		got = k.cacheDocuments("part")
	}
	n := 0
	for ; rows.Next(); n++ {
		var id string
		var want any
		if err := rows.Scan(&id, &want); err != nil {
			k.t.Fatal(err)
		}
		body, there := got[id]
		var has any
		if body == nil && there {
			continue // parked
		}
		if !there || json.Unmarshal(body, &has) != nil || !reflect.DeepEqual(has, want) {
			k.t.Errorf("document %s is %s, want %v", id, body, want)
		}
	}
	if err := rows.Err(); err != nil {
		k.t.Fatal(err)
	}
	if len(got) != n || n < partRows/2 {
		k.t.Errorf("%d documents, want %d", len(got), n)
	}
}

// lettersAreRight checks that each generation in the sink has one dead letter. That of the live generation has the
// projector's own name.
func (k *killing) lettersAreRight(live int, held map[int]generation) {
	k.t.Helper()
	var page struct {
		Letters []struct {
			Projector  string `json:"projector"`
			Generation int    `json:"generation"`
			Document   string `json:"document_id"`
		} `json:"letters"`
	}
	if err := k.get("/v1/deadletters", &page); err != nil {
		k.t.Fatal(err)
	}
	want := map[string]int{}
	if k.sink == "search" {
		for number := range held {
			if number == live {
				want["part.search"] = number
			} else {
				want[fmt.Sprintf("part.search-g%d", number)] = number
			}
		}
	}
	got := map[string]int{}
	for _, l := range page.Letters {
		got[l.Projector] = l.Generation
	}
	if !maps.Equal(got, want) || len(page.Letters) != len(want) {
		k.t.Errorf("letters %+v, want one of each of %v", page.Letters, want)
	}
}

// held returns the generations in the sink by number.
func (k *killing) held() map[int]generation {
	k.t.Helper()
	if k.sink == "search" {
		return k.heldIndices()
	}
	return k.heldKeys()
}

func (k *killing) heldIndices() map[int]generation {
	k.t.Helper()
	held := map[int]generation{}
	var indices map[string]struct {
		Aliases map[string]struct{} `json:"aliases"`
	}
	alias := k.searchPrefix + "part"
	k.elasticsearch(http.MethodGet, k.search+"/"+alias+"*?expand_wildcards=all", nil, &indices)
	for name, index := range indices {
		number, err := strconv.Atoi(strings.TrimPrefix(name, alias+"-g"))
		if err != nil {
			k.t.Errorf("there is an index %s", name)
		}
		_, live := index.Aliases[alias]
		terms := map[string]bool{} // of the other aliases
		for other := range index.Aliases {
			if other != alias {
				terms[strings.TrimLeft(strings.TrimPrefix(other, name+"-w"), "0")] = true
			}
		}
		if len(terms) != 1 {
			k.t.Errorf("index %s has aliases %v", name, index.Aliases)
		}
		held[number] = generation{live: live, keys: 1}
	}
	return held
}

func (k *killing) heldKeys() map[int]generation {
	k.t.Helper()
	ctx := k.t.Context()
	opts, err := redis.ParseURL(k.cache)
	if err != nil {
		k.t.Fatal(err)
	}
	opts.Protocol, opts.DisableIdentity = 2, true
	db := redis.NewClient(opts)
	defer db.Close()
	begin := k.cachePrefix + "{part}:"
	live, err := db.Get(ctx, begin+"live").Result()
	if err != nil {
		k.t.Fatal(err)
	}
	liveNumber, _, _ := strings.Cut(live, ":")
	held := map[int]generation{}
	for cursor, first := uint64(0), true; first || cursor != 0; first = false {
		var keys []string
		if keys, cursor, err = db.Scan(ctx, cursor, begin+"*", 5000).Result(); err != nil {
			k.t.Fatal(err)
		}
		for _, key := range keys {
			name, _, inside := strings.Cut(strings.TrimPrefix(key, begin), ":")
			if !inside && slices.Contains([]string{"live", "generations"}, name) {
				continue
			}
			number, err := strconv.Atoi(strings.TrimPrefix(name, "g"))
			if err != nil {
				k.t.Errorf("there is a key %s", key)
			}
			g := held[number]
			g.live, g.keys = strconv.Itoa(number) == liveNumber, g.keys+1
			held[number] = g
		}
	}
	return held
}
