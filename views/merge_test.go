package views

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/lanternist/lanternist/internal/row"
)

const mergedProfile = `
view: profile
from: profiles
fields:
  id:
  copies: {many: profile_copies, on: {profile_id: id}, hidden: true, fields: {region: , email: }}
  email: {merge: copies.email, by: last_writer, at: updated_at, source: region, as: keyword}
  newest: {merge: copies, by: last_writer, at: updated_at}
  trusted: {merge: copies.email, by: preference, source: region, prefer: [us, eu]}
  visits: {merge: copies.visits, by: counter, source: region, removed: undone}
  tags: {merge: copies.tags, by: set, removed: untagged}
  labels: {merge: copies.labels, by: set, removed: unlabeled}
  ranked: {merge: copies, cel: "a.rank >= b.rank ? a : b", value: region}
  credit: {merge: copies.credit, cel: "math.greatest(a, b)"}
  marks: {many: profile_marks, on: {profile_id: id}, hidden: true}
  kept: {merge: marks.mark, by: set, removed: removed}
  observed: {merge: marks.mark, by: set, removed: removed, tag: adding}
  latest: {merge: marks.mark, by: set, removed: removed_at, at: added_at}
  text: {cel: "doc.email + ' ' + doc.newest.region + ' ' + string(doc.visits) + ' ' + doc.tags[0] + ' ' + doc.ranked + ' ' + string(doc.credit)"}
search:
cache: {lookups: [email, [ranked, credit]]}
`

// Two regions have copies of profile 1, and a third row is an old copy from the first region.
func TestMerge(t *testing.T) {
	v := compileView(t, mergedProfile)
	w := newWorld(t, v)
	w.commit(
		w.insert("profiles", record{"id": "1"}), w.insert("profiles", record{"id": "2"}),
		w.insert("profile_copies", record{"id": "1", "profile_id": "1", "region": "eu", "email": "new@eu", "updated_at": "2026-01-02 00:00:00+00", "rank": "2",
			"visits": "10", "undone": "1", "tags": "{a,b}", "labels": `{"vip": ["eu-1", "eu-2"], "old": "eu-3"}`, "credit": "5.00"}),
		w.insert("profile_copies", record{"id": "2", "profile_id": "1", "region": "us", "updated_at": "2026-01-01 00:00:00+00", "rank": "2",
			"visits": "7", "tags": "{c}", "untagged": "{b}", "unlabeled": `["eu-1", "eu-3"]`, "credit": "7.50"}),
		w.insert("profile_copies", record{"id": "3", "profile_id": "1", "region": "eu", "email": "old@eu", "rank": "1", "visits": "8"}),
		w.insert("profile_marks", record{"id": "1", "profile_id": "1", "mark": "x", "adding": "1", "added_at": "2026-01-01 00:00:00+00"}),
		w.insert("profile_marks", record{"id": "2", "profile_id": "1", "mark": "x", "adding": "1", "removed": "t", "removed_at": "2026-01-02 00:00:00+00"}),
		w.insert("profile_marks", record{"id": "3", "profile_id": "1", "mark": "y", "adding": "2", "removed": "f", "added_at": "2026-01-03 00:00:00+00", "removed_at": "2026-01-02 00:00:00+00"}),
	)
	doc := w.document(v, "1")
	want := `{"id":1,"email":"new@eu","newest":{"region":"eu","email":"new@eu"},"trusted":"old@eu","visits":16,"tags":["a","c"],"labels":["vip"],` +
		`"ranked":"eu","credit":7.5,"kept":["x","y"],"observed":["y"],"latest":["y"],"text":"new@eu eu 16 a eu 7.5"}`
	if string(doc.Body) != want || !slices.Equal(doc.Lookups, []string{"new@eu", "eu:7.5"}) {
		t.Errorf("document:\n%s %q\nwant:\n%s", doc.Body, doc.Lookups, want)
	}

	// Without any copy there is nothing to calculate with.
	withoutText := compileView(t, strings.Replace(mergedProfile, "  text: {cel", "  text: {cel: \"doc.newest == null && doc.email == null\"}\n  # {cel", 1))
	want = `{"id":2,"email":null,"newest":null,"trusted":null,"visits":0,"tags":[],"labels":[],"ranked":null,"credit":null,"kept":[],"observed":[],"latest":[],"text":true}`
	if got := w.compose(withoutText, "2"); got != want {
		t.Errorf("document without copies:\n%s\nwant:\n%s", got, want)
	}
}

func TestMergeFields(t *testing.T) {
	var lines []string
	for _, f := range compileView(t, mergedProfile).Fields() {
		lines = append(lines, fmt.Sprintf("%s %s%s many=%v children=%d", f.Name, f.Type.Name, f.As, f.Many, len(f.Children)))
	}
	want := []string{
		"id integer many=false children=0", "email textkeyword many=false children=0", "newest  many=false children=2", "trusted text many=false children=0",
		"visits numeric many=false children=0", "tags text many=true children=0", "labels text many=true children=0", "ranked text many=false children=0",
		"credit double precision many=false children=0", "kept text many=true children=0", "observed text many=true children=0",
		"latest text many=true children=0", "text text many=false children=0",
	}
	if !slices.Equal(lines, want) {
		t.Errorf("fields:\n%s\nwant:\n%s", strings.Join(lines, "\n"), strings.Join(want, "\n"))
	}
}

// Every word of a merge is part of the hash and of the outline.
func TestMergeHash(t *testing.T) {
	base := compileView(t, mergedProfile)
	for _, change := range [][2]string{
		{"copies.email, by: last_writer, at: updated_at, source: region", "copies.region, by: last_writer, at: updated_at, source: region"},
		{"by: last_writer, at: updated_at, source: region", "by: last_writer, at: updated_at"},
		{"by: last_writer, at: updated_at, source: region", "by: last_writer, at: [updated_at, rank], source: region"},
		{"by: last_writer, at: updated_at, source: region", "by: preference, at: updated_at, source: region, prefer: [eu]"},
		{"prefer: [us, eu]", "prefer: [eu, us]"}, {"source: region, removed: undone", "source: region"}, {"removed: removed, tag: adding", "removed: removed"},
		{"a.rank >= b.rank", "a.rank > b.rank"}, {"value: region", "value: email"},
	} {
		changed := strings.Replace(mergedProfile, change[0], change[1], 1)
		if changed == mergedProfile {
			t.Fatalf("%q is not in the definition", change[0])
		}
		v := compileView(t, changed)
		if v.Hash() == base.Hash() || slices.Equal(v.Outline(), base.Outline()) {
			t.Errorf("%q in place of %q does not change hash and outline", change[1], change[0])
		}
	}
}

// The built-in merges are commutative, associative and idempotent: the result does not depend on the order of the rows,
// on which of them are merged first, or on copies of them.
func TestMergeLaws(t *testing.T) {
	v := compileView(t, mergedProfile)
	rapid.Check(t, func(t *rapid.T) {
		for _, f := range v.root.fields {
			if f.kind != mergeField || f.merge.function != nil || f.merge.result == wholeRow {
				continue
			}
			target := f.merge.join.target
			rows := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) instance { return drawInstance(t, target) }), 0, 6).Draw(t, f.name)
			want := mergedText(t, f.merge, rows)
			copied := append(slices.Clone(rows), rows[:len(rows)/2]...)
			seed := rapid.Uint64().Draw(t, "order")
			rand.New(rand.NewPCG(seed, seed)).Shuffle(len(copied), func(i, j int) { copied[i], copied[j] = copied[j], copied[i] })
			if got := mergedText(t, f.merge, copied); got != want {
				t.Fatalf("%s of %v is %s, and of %v %s", f.name, rows, want, copied, got)
			}
		}
	})
}

// drawInstance draws a row of an object with the values that the model's tables have.
func drawInstance(t *rapid.T, o *object) instance {
	domains := columnDomains[o.schema.Name]
	r := withoutNulls(drawRecord(t, o.schema.Name, slices.Sorted(maps.Keys(domains))))
	in := instance{object: o, values: make([]row.Value, len(o.slots))}
	for i, s := range o.slots {
		in.values[i] = row.Value{Kind: row.Null}
		if text, ok := r[s.name]; ok {
			in.values[i] = row.Value{Kind: row.Text, Text: []byte(text)}
		}
	}
	return in
}

func mergedText(t *rapid.T, m *merge, rows []instance) string {
	if m.result == listed {
		list, err := m.set.elements(rows)
		if err != nil {
			t.Fatal(err)
		}
		return string(appendValues(nil, &m.typ, list))
	}
	v, err := m.value(rows)
	if err != nil {
		t.Fatal(err)
	}
	return string(appendColumn(nil, &m.typ, v))
}

// A function that fails on a document's rows stops that document.
func TestMergeFails(t *testing.T) {
	v := compileView(t, mergedProfile)
	w := newWorld(t, v)
	w.commit(w.insert("profiles", record{"id": "1"}),
		w.insert("profile_copies", record{"id": "1", "profile_id": "1", "rank": "2"}),
		w.insert("profile_copies", record{"id": "2", "profile_id": "1"}))
	s := w.snapshot()
	defer s.Close()
	_, err := v.Composer().Compose(s, []byte(textKey("1")))
	if !errors.Is(err, ErrEvaluate) || !strings.Contains(err.Error(), "views/test.yaml:13: merge of copies") {
		t.Errorf("error %v", err)
	}
}
