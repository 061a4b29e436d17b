package postgres

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"strings"

	"github.com/klauspost/compress/s2"

	"github.com/lanternist/lanternist/views"
)

// Sizes in the files of Postgres, in bytes.
const (
	pageRoom      = 8168 * 0.85 // with the fillfactor of createTable
	tupleOverhead = 44          // line pointer, header, null bitmap, and one bigint
	entryOverhead = 16          // of an entry of a B-tree
	postingBytes  = 3           // of one document under one word of a GIN index

	indexFill = 0.7 // of the pages of an index that grows by inserts
)

// EstimateSize returns the bytes of a new generation, without vectors, from a random sample of its count documents.
func EstimateSize(view View, sample []views.Document, count float64) (float64, error) {
	r := &record{layout: layoutOf(view)}
	if err := r.findStem(); err != nil || len(sample) == 0 {
		return 0, err
	}
	e, words, total := newEncoder(r), map[string]int{}, 0.0
	_, types := r.writtenColumns()
	for _, doc := range sample {
		doc.Lookups = slices.Repeat([]string{doc.ID}, len(r.Lookups)) // most are keys, too
		if _, err := e.arrays([]views.Document{doc}, []int{0}, withAll); err != nil {
			return 0, err
		}
		values := make([]storedValue, len(types))
		for j, typ := range types {
			text := e.lists[j].elements[4:]
			values[j] = storedValue{text, storedSize(typ, text)}
			switch typ {
			case "tsvector":
				total += float64(postingBytes * countWords(text, words))
			case sqlInteger + "[]": // a new layout has such arrays only for parts, whose index has few distinct entries
				sums := bytes.Count(text, []byte(`"`)) / 2
				values[j].size, total = 24+4*sums, total+float64(postingBytes*sums)
			}
		}
		entries := (1 + 2*len(r.Lookups)) * (entryOverhead + len(doc.ID))
		for _, x := range e.indexes {
			if !x.withID { // equal entries are stored once
				entries += 2 * postingBytes
				continue
			}
			entries += entryOverhead + len(doc.ID)
			for _, c := range x.columns {
				entries += storedSize(r.Columns[c].Type, []byte(e.extractor.row.columns[c].text))
			}
		}
		total += rowSize(values, r.inlineBytesMax()) + float64(entries)/indexFill
	}
	scale := count / float64(len(sample))
	return total*scale + vocabularySize(words, scale), nil
}

// storedValue is a value as it is sent, with its size in a row.
type storedValue struct {
	text []byte
	size int
}

func storedSize(typ string, text []byte) int {
	switch {
	case len(text) == 0:
		return 0
	case typ == "tsvector":
		return len(text) + 4*int(binary.BigEndian.Uint32(text))
	case strings.Contains(typ, "[]"):
		return 24 + len(text) + 3*bytes.Count(text, []byte(","))
	case strings.HasPrefix(typ, "text"), strings.HasPrefix(typ, "json"):
		return len(text) + 2
	}
	return 8
}

// rowSize returns a row's share of its page, and the size of its TOASTed values. Snappy stands in for pglz and lz4.
func rowSize(values []storedValue, inlineMax int) float64 {
	inline, outside := tupleOverhead, 0
	for _, v := range values {
		inline += v.size
	}
	slices.SortFunc(values, func(a, b storedValue) int { return b.size - a.size })
	for i, v := range values {
		if packed := len(s2.EncodeSnappyBetter(nil, v.text)); inline > inlineMax && packed < len(v.text)*3/4 {
			values[i].size = v.size * packed / len(v.text)
			inline -= v.size - values[i].size
		}
	}
	for _, v := range values {
		if inline > inlineMax {
			inline, outside = inline-v.size, outside+v.size
		}
	}
	return 8192/math.Floor(pageRoom/float64(inline)) + 1.15*float64(outside) // chunks have headers and an index
}

// countWords counts each word of a result of appendVector, and returns their number.
func countWords(vector []byte, counts map[string]int) (n int) {
	for rest := vector[min(4, len(vector)):]; len(rest) > 0; n++ {
		word, places, _ := bytes.Cut(rest, []byte{0})
		counts[string(word)]++
		rest = places[2+2*int(binary.BigEndian.Uint16(places)):]
	}
	return n
}

// vocabularySize returns the bytes of the distinct words in a GIN index, for scale times as many
// documents. By Heaps' law their number grows with a power of scale, which is the share of words that were seen once.
// Words with digits are mostly identifiers, and have their own power.
func vocabularySize(counts map[string]int, scale float64) (total float64) {
	for _, digits := range []bool{false, true} {
		var all, once float64
		for word, n := range counts {
			if strings.ContainsAny(word, "0123456789") != digits {
				continue
			}
			size := 2 * float64(entryOverhead+len(word)) // the pages are half full
			if all += size; n == 1 {
				once += size
			}
		}
		total += all * math.Pow(scale, once/max(1, all))
	}
	return total
}
