package check

import (
	"bytes"
	"cmp"
	"compress/flate"
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/preview"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/views"
)

const (
	redisKeyBytes = 130 // for a document or a lookup: the key, its entry, and the header of its value
	redisRounding = 1.1 // by the allocator

	// An index of Elasticsearch has the compressed documents and their terms, and entries for each value.
	searchPerFlate = 3    // for each byte of the documents after DEFLATE
	searchPerByte  = 0.55 // and before it
)

// buildSeconds is the time on two cores for each document, and for each byte in the sink.
var buildSeconds = map[string]struct{ document, size float64 }{
	sinks.Postgres: {15e-6, 50e-9},
	sinks.Cache:    {10e-6, 20e-9},
	sinks.Search:   {20e-6, 150e-9},
}

// ViewSize is the size of one generation of a view, without vectors.
type ViewSize struct {
	Name      string           `json:"view"`
	Documents int64            `json:"documents"`
	Bytes     map[string]int64 `json:"bytes,omitempty"` // by sink
	// ContainsBytes is the share of Bytes that the fields of contains add.
	ContainsBytes map[string]int64 `json:"contains_bytes,omitempty"`
	Rough         bool             `json:"rough,omitempty"` // see preview.Documents
	Error         string           `json:"error,omitempty"`
}

// view returns the size of a view and the time of its build. It samples for about the allowed time.
func (e *estimator) view(ctx context.Context, v *views.View, allowed time.Duration) (result ViewSize, seconds float64) {
	if slices.ContainsFunc(v.Tables(), func(oid uint32) bool { return e.tables[oid] == nil }) {
		return ViewSize{Name: v.Name(), Error: "it reads a table that is not in the source, such as a fold"}, 0
	}
	if len(v.Aliases()) > 0 {
		return ViewSize{Name: v.Name(), Error: "its file names a table or column that was renamed or dropped; correct the file"}, 0
	}
	result = ViewSize{Name: v.Name(), Bytes: map[string]int64{}, ContainsBytes: map[string]int64{}}
	sampled, scale := e.largestTenant(v)
	roots := sampled.RootIndexes()
	for _, root := range roots {
		enough := time.Now().Add(allowed / time.Duration(len(roots)))
		docs, err := preview.SampleDocuments(ctx, e.Source, sampled, root, enough, func(oid uint32) (*preview.Sample, error) { return e.sample(ctx, oid) })
		if err != nil {
			return ViewSize{Name: v.Name(), Error: err.Error()}, 0
		}
		count := math.Round(docs.Count * scale)
		result.Documents, result.Rough = result.Documents+int64(count), result.Rough || docs.Rough
		for _, sink := range e.SinksOf(v) {
			size, err := sizeIn(sink, v, docs.Sample, count)
			if err == nil && sink != sinks.Cache && len(v.Contains()) > 0 {
				var without float64
				without, err = sizeIn(sink, withoutContains{v}, docs.Sample, count)
				result.ContainsBytes[sink] += int64(size - without)
			}
			if err != nil {
				return ViewSize{Name: v.Name(), Error: err.Error()}, 0
			}
			result.Bytes[sink] += int64(size)
			seconds += count*buildSeconds[sink].document + size*buildSeconds[sink].size
		}
	}
	return result, seconds
}

// largestTenant returns the part of a view that is sampled, and how many times larger the whole is.
func (e *estimator) largestTenant(v *views.View) (_ *views.View, scale float64) {
	if len(v.Tenants()) == 0 {
		return v, 1
	}
	rows := func(v *views.View) (sum float64) {
		for _, root := range v.RootIndexes() {
			sum += e.tables[root.Index.OID].rows()
		}
		return sum
	}
	largest := v.Tenant(slices.MaxFunc(v.Tenants(), func(a, b string) int { return cmp.Compare(rows(v.Tenant(a)), rows(v.Tenant(b))) }))
	return largest, rows(v) / max(1, rows(largest))
}

// sizeIn returns the bytes of count documents in a sink.
func sizeIn(sink string, v postgres.View, sample []views.Document, count float64) (float64, error) {
	if sink == sinks.Postgres {
		return postgres.EstimateSize(v, sample, count)
	}
	var text []byte
	for _, doc := range sample {
		text = append(append(text, doc.ID...), doc.Body...)
	}
	scale := count / float64(max(1, len(sample)))
	if sink == sinks.Cache {
		return scale*float64(len(text))*redisRounding + count*float64(1+len(v.Cache().Lookups))*redisKeyBytes, nil
	}
	var packed bytes.Buffer
	w, _ := flate.NewWriter(&packed, flate.DefaultCompression) // the level is valid
	_, err := w.Write(text)
	err = errors.Join(err, w.Close())
	return scale * (float64(packed.Len())*searchPerFlate + float64(len(text))*searchPerByte + containsInSearch(v, sample)), err
}
