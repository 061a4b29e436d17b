package valuetest_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// trial is a compiled case.
type trial struct {
	viewCase
	subject  *subject
	use      viewUse
	compiled *views.View
}

// asked returns the values that conditions and requests ask for in this run.
func (b *batch) asked(s *subject) []string {
	asked := slices.DeleteFunc(slices.Clone(s.asked), func(v string) bool { return slices.Contains(b.removed[s], v) })
	if b.whole {
		return asked
	}
	return asked[:min(len(asked), askedAlways)]
}

// tryViews tries the uses whose results are documents.
func (b *batch) tryViews() {
	var trials []trial
	var indexes []mirror.Index
	for _, s := range b.subjects {
		b.record(s, "field", false, b.show(s))
		for _, use := range viewUses {
			for _, c := range use.cases(s, b.asked(s)) {
				c = c.expand(s)
				v, err := b.compile("tried", c.view+"\ncache: {}")
				if err != nil {
					b.record(s, use.name, c.optional, err)
					continue
				}
				trials, indexes = append(trials, trial{c, s, use, v}), append(indexes, v.Indexes()...)
			}
		}
	}
	must(b.t, b.mirror.EnsureIndexes(b.t.Context(), indexes))
	for _, tr := range trials {
		err := b.judge(tr)
		if err != nil {
			err = fmt.Errorf("%w\n%s\n%s", err, tr.view, tr.sql)
		}
		b.record(tr.subject, tr.use.name, tr.optional, err)
	}
}

// show notes the values of a subject as documents have them.
func (b *batch) show(s *subject) error {
	v, err := b.compile("shown", "from: things\nfields: {id: , "+s.definition()+"}\ncache: {}")
	if err != nil {
		return err
	}
	docs, err := b.compose(v, false)
	if err != nil {
		return err
	}
	b.shown[s] = map[int]any{}
	for _, doc := range docs {
		id, members := b.decode(doc.Body)
		b.shown[s][id] = members[s.field()]
	}
	return nil
}

func (b *batch) decode(body []byte) (id int, members map[string]any) {
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber()
	if err := decoder.Decode(&members); err != nil {
		b.t.Fatalf("%s: %v", body, err)
	}
	return b.integer(members["id"]), members
}

func (b *batch) integer(v any) int {
	n, err := strconv.Atoi(fmt.Sprint(v))
	must(b.t, err)
	return n
}

// judge compares the documents of a trial with the rows of its query.
func (b *batch) judge(tr trial) error {
	rows, err := b.query("SELECT to_json(q) FROM (" + tr.sql + ") q")
	if err != nil {
		return err
	}
	docs, err := b.composeTrial(tr)
	if err != nil {
		return err
	}
	got := map[int][]byte{}
	for _, doc := range docs {
		id, _ := b.decode(doc.Body)
		got[id] = doc.Body
	}
	for _, r := range rows {
		if err := b.compareDocument(tr, got, []byte(r[0])); err != nil {
			return err
		}
	}
	if len(docs) != len(rows) {
		return fmt.Errorf("got %d documents, want %d", len(docs), len(rows))
	}
	return nil
}

func (b *batch) compareDocument(tr trial, docs map[int][]byte, row []byte) error {
	id, want := b.decode(row)
	if docs[id] == nil {
		return fmt.Errorf("no document for %s", row)
	}
	if bytes.Equal(docs[id], row) && !bytes.Contains(row, []byte(`"value`)) && !bytes.Contains(row, []byte(`"same`)) {
		return nil
	}
	_, got := b.decode(docs[id])
	for _, name := range slices.Sorted(maps.Keys(want)) {
		value, present := got[name]
		if !present || !b.agrees(tr, name, value, want[name]) && (name != "total" || !b.isExactTotal(tr, id, value)) {
			return fmt.Errorf("%sgot %s, want %s\n%s", b.describe(tr, id), docs[id], row, b.legend(tr.subject))
		}
	}
	return nil
}

// composeTrial returns the documents of a trial. If it is one of summaries, it fills them and checks that they are read.
func (b *batch) composeTrial(tr trial) ([]views.Document, error) {
	docs, err := b.compose(tr.compiled, tr.use.summaries)
	if err != nil || !tr.use.summaries {
		return docs, err
	}
	if notes := tr.compiled.ScannedJoins(); len(notes) > 0 {
		return nil, fmt.Errorf("%w: %w", errRefused, notes)
	}
	for more := true; more; {
		if more, err = b.mirror.FillSummary(); err != nil {
			return nil, err
		}
	}
	before := b.mirror.SummaryStats().Reads
	if docs, err = b.compose(tr.compiled, true); err == nil && b.mirror.SummaryStats().Reads == before {
		err = errors.New("no summary was read")
	}
	return docs, err
}

// agrees reports whether a member of a document is what the query has for it; see viewCase.
func (b *batch) agrees(tr trial, name string, got, want any) bool {
	byValue := strings.HasPrefix(name, "value")
	if !byValue && name != "same" || want == nil {
		return equalJSON(got, want)
	}
	if ids, ok := want.([]any); ok {
		values, ok := got.([]any)
		return ok && slices.EqualFunc(values, ids, func(v, id any) bool { return b.agrees(tr, name, v, id) })
	}
	s, id := tr.subject, b.integer(want)
	if asJSON(got) == asJSON(b.shown[s][id]) {
		return true
	}
	if !byValue && s.cel == "" || got == nil { // a computed value has no text of its own
		return false
	}
	value := "(SELECT " + s.inSQL(s.column()) + " FROM things WHERE id = %d)"
	literal := s.sqlLiteral(fmt.Sprint(got))
	for other, shown := range b.shown[s] { // Postgres cannot read the JSON of every type
		if asJSON(got) == asJSON(shown) {
			literal = fmt.Sprintf(value, other)
		}
	}
	return b.areEqual(fmt.Sprintf(value, id), literal)
}

// isExactTotal reports whether a sum of floats is the exact one, rounded once, or an average is that sum divided by the
// count. Postgres rounds after each row, so its own result depends on the order in which it reads them.
func (b *batch) isExactTotal(tr trial, parent int, got any) bool {
	s := tr.subject
	number, isNumber := got.(json.Number)
	if !isNumber || s.base != "real" && s.base != "double precision" {
		return false
	}
	rows, err := b.query(fmt.Sprintf("SELECT %s::float8 FROM pairs WHERE parent = %d AND %s IS NOT NULL", s.inSQL(s.column()), parent, s.column()))
	must(b.t, err)
	sum := new(big.Rat)
	for _, r := range rows {
		f, err := strconv.ParseFloat(r[0], 64)
		if err != nil || math.IsNaN(f) || math.IsInf(f, 0) {
			return false
		}
		if s.cel != "" { // expressions calculate with decimals
			sum.Add(sum, rational(json.Number(r[0])))
		} else {
			sum.Add(sum, new(big.Rat).SetFloat64(f))
		}
	}
	if s.cel != "" {
		return b.isExactDecimal(tr, number, sum, len(rows))
	}
	want, _ := sum.Float64()
	bits := 64
	if tr.use.name == "avg" {
		want /= float64(len(rows))
	} else if s.base == "real" {
		short, _ := sum.Float32()
		want, bits = float64(short), 32
	}
	if f, err := strconv.ParseFloat(string(number), bits); err != nil || f != want {
		return false
	}
	b.outcomes.exactTotals++
	return true
}

// isExactDecimal is isExactTotal for computed values. Their average is that of a numeric.
func (b *batch) isExactDecimal(tr trial, got json.Number, sum *big.Rat, count int) bool {
	want := sum
	if tr.use.name == "avg" {
		_, decimals, _ := strings.Cut(string(got), ".")
		want = rational(json.Number(sum.Quo(sum, big.NewRat(int64(count), 1)).FloatString(max(len(decimals), averageDecimalsMin))))
	}
	if rational(got).Cmp(want) != 0 {
		return false
	}
	b.outcomes.exactTotals++
	return true
}

// averageDecimalsMin is the fewest decimals that Postgres gives the average of the test's numerics.
const averageDecimalsMin = 8

// areEqual reports whether Postgres can read two expressions, and finds them equal.
func (b *batch) areEqual(x, y string) (equal bool) {
	err := b.conn.QueryRow(b.t.Context(), "SELECT "+x+" IS NOT DISTINCT FROM "+y).Scan(&equal)
	return err == nil && equal
}

func asJSON(v any) string {
	text, _ := json.Marshal(v)
	return string(text)
}

// equalJSON compares numbers by their values, and all else by its text.
func equalJSON(got, want any) bool {
	if a, ok := got.(json.Number); ok {
		b, ok := want.(json.Number)
		return ok && rational(a).Cmp(rational(b)) == 0
	}
	return asJSON(got) == asJSON(want)
}

func rational(n json.Number) *big.Rat {
	r, _ := new(big.Rat).SetString(string(n))
	return r
}

// describe names the values of the root row of a document, for a failure.
func (b *batch) describe(tr trial, id int) string {
	shown := b.shown[tr.subject]
	switch {
	case strings.HasPrefix(tr.view, "from: pairs"):
		return fmt.Sprintf("%s and %s: ", asJSON(shown[id/100]), asJSON(shown[id%100]))
	case strings.HasPrefix(tr.view, "from: things"):
		return asJSON(shown[id]) + ": "
	}
	rows, _ := b.query(fmt.Sprintf("SELECT array_agg(thing ORDER BY id) FROM pairs WHERE parent = %d", id))
	return "things " + rows[0][0] + ": "
}

// legend lists the things of a subject, for a failure.
func (b *batch) legend(s *subject) string {
	text := "things:"
	for _, id := range slices.Sorted(maps.Keys(b.shown[s])) {
		text += fmt.Sprintf(" %d=%s", id, asJSON(b.shown[s][id]))
	}
	return text
}
