package search

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/lanternist/lanternist/views/query"
)

// aggregations are those of an answer, by name.
type aggregations map[string]answerFacet

// UnmarshalJSON implements json.Unmarshaler. The members of the tree of groups have no fixed names.
func (a *aggregations) UnmarshalJSON(text []byte) error {
	var all map[string]json.RawMessage
	err := json.Unmarshal(text, &all)
	*a = aggregations{}
	for name, raw := range all {
		var one answerFacet
		if name == groupsName {
			decoder := json.NewDecoder(bytes.NewReader(raw))
			decoder.UseNumber()
			err = errors.Join(err, decoder.Decode(&one.tree))
		} else {
			err = errors.Join(err, json.Unmarshal(raw, &one))
		}
		(*a)[name] = one
	}
	return err
}

// groupNode is an aggregation in the tree of groups, or one of its buckets.
type groupNode map[string]any

func (n groupNode) child(name string) groupNode {
	child, _ := n[name].(map[string]any)
	return child
}

// innermost skips the steps into a companion, and out of it.
func (n groupNode) innermost() groupNode {
	if inner := n.child("inner"); inner != nil {
		return inner.innermost()
	}
	return n
}

// elements returns the aggregation that grouping.intoElements has added.
func (n groupNode) elements() groupNode { return n.child(elementsName).child(elementsName) }

// number returns a member, or 0 if it is null. Elasticsearch writes an infinite number as a string.
func (n groupNode) number(name string) float64 {
	value, _ := strconv.ParseFloat(fmt.Sprint(n[name]), 64)
	return value
}

// groupReader collects the groups of an answer.
type groupReader struct {
	*grouping
	key     []json.RawMessage // of the bucket that is being read
	rows    []query.GroupRow
	leftOut bool // a shard has returned only its best groups, which may not be the best of all shards
	err     error
}

// read returns the groups of an answer from a number of shards.
func (g *grouping) read(answer aggregations, shards int) (*query.Grouped, error) {
	root := answer[groupsName].tree
	if root == nil {
		return nil, errors.New("search answer has no groups")
	}
	r := groupReader{grouping: g, key: make([]json.RawMessage, len(g.Keys))}
	if len(g.composite) == 0 {
		r.walk(root, g.levels, false)
	}
	for _, bucket := range r.buckets(root) {
		for _, i := range g.composite {
			r.setKey(i, bucket.child("key")[strconv.Itoa(i)])
		}
		r.walk(bucket, g.levels, false)
	}
	if r.err != nil {
		return nil, r.err
	}
	grouped, err := g.Collect(r.rows, g.all && g.few == 0)
	if err == nil {
		grouped.Approximate = answer[ignoredName].Documents > 0 || r.leftOut && shards > 1
	}
	return grouped, err
}

func (r *groupReader) buckets(aggregation groupNode) (list []groupNode) {
	buckets, _ := aggregation["buckets"].([]any)
	switch {
	case r.few > 0 && aggregation.number("sum_other_doc_count") > 0:
		r.err = errManyValues
	case r.all && len(buckets) > query.GroupsMax:
		r.err = query.ErrTooManyGroups
	}
	if r.err != nil {
		return nil
	}
	r.leftOut = r.leftOut || r.best && aggregation.number("doc_count_error_upper_bound") != 0
	for _, bucket := range buckets {
		node, _ := bucket.(map[string]any)
		list = append(list, node)
	}
	return list
}

// walk adds the groups in a bucket, whose aggregations grouping.tree has made from the same arguments.
func (r *groupReader) walk(bucket groupNode, levels []int, inElements bool) {
	switch {
	case bucket.number("doc_count") == 0:
	case len(levels) == 0 && inElements:
		r.add(bucket.child(documentsName), bucket)
	case len(levels) == 0:
		r.add(bucket, bucket.elements())
	case r.KeyFields[levels[0]].Nest != "" && !inElements:
		r.walk(bucket.elements(), levels, true)
	default:
		i := levels[0]
		for _, inner := range r.buckets(bucket.child(valuesName + strconv.Itoa(i)).innermost()) {
			r.setKey(i, inner["key"])
			r.walk(inner.innermost(), levels[1:], inElements)
		}
		r.setKey(i, nil)
		r.walk(bucket.child(nullName+strconv.Itoa(i)), levels[1:], inElements)
	}
}

// setKey sets a key from that of a bucket. A time is in milliseconds there, and a boolean may be a number.
func (r *groupReader) setKey(i int, value any) {
	var err error
	switch number, isNumber := value.(json.Number); {
	case isNumber && r.KeyFields[i].Kind == query.KindDate:
		var milliseconds int64
		milliseconds, err = number.Int64()
		t := time.UnixMilli(milliseconds).In(r.Zones[i])
		if r.Keys[i].IsDate() {
			t = t.Add(12 * time.Hour) // by the engine's rules of the zone, the day may begin at another time
		}
		r.key[i] = r.Keys[i].TimeValue(r.KeyFields[i], t)
	case isNumber && r.KeyFields[i].Kind == query.KindBool:
		r.key[i], err = json.Marshal(number != "0")
	default:
		r.key[i], err = json.Marshal(value)
	}
	if err != nil {
		r.err = fmt.Errorf("read group: %w", err)
	} else if r.KeyFields[i].Keyed && isOfOtherPath(r.key[i]) {
		r.err = errOtherPaths
	}
}

func (r *groupReader) add(documents, elements groupNode) {
	row := query.GroupRow{Key: slices.Clone(r.key), Count: int64(documents.number("doc_count"))}
	for i, f := range r.StatFields {
		n := documents.child(statsName(i))
		if f.Nest != "" {
			n = elements.child(statsName(i))
		}
		n = n.innermost()
		row.Stats = append(row.Stats, statsOf(f, int64(n.number("count")+n.number("value")), n.number("min"), n.number("max"), n.number("sum")))
	}
	r.rows = append(r.rows, row)
}

// statsOf returns the statistics of an answer. The engine adds doubles, which hold integers of up to 53 bits.
func statsOf(f *query.Field, count int64, least, most, sum float64) query.Stats {
	s := query.NewStats(f)
	s.Count, s.Min, s.Max, s.Sum = count, least, most, sum
	bound := math.Max(most, -least) * float64(count)
	switch {
	case count == 0:
	case s.Time:
		s.Rounded = f.Rounded
	case f.Kind == query.KindInteger && !f.Distinct:
		s.Rounded = bound >= 1<<53
	default:
		// The engine compensates its sum, so the error is below slack. A migration may have changed the scale.
		exact, slack := math.Round(sum*f.Unit)/f.Unit+0, bound/(1<<50)
		if s.Rounded = f.Distinct || !(slack*f.Unit < 0.25 && math.Abs(exact-sum) <= slack); !s.Rounded {
			digits := func(n float64) string { return strconv.FormatFloat(n, 'f', -1, 64) }
			s.Sum, s.Digits.Min, s.Digits.Max, s.Digits.Sum = exact, digits(least), digits(most), digits(exact)
		}
	}
	return s
}
