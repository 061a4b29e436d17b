package audit

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/privacy"
)

// Parts are what an Index works with.
type Parts struct {
	Client  *search.Client
	Journal *journal.Journal
	Source  event.Source
	// Translator makes envelopes of events.
	Translator *envelopes.Translator
	// Sealer knows which data of events is personal. Default none: no data is.
	Sealer *privacy.Sealer
	// Erased is a Translator of events without personal data, as Sealer.Without returns them. Required with Sealer.
	Erased *envelopes.Translator
	// Withheld returns the columns that no event may have now. Default none.
	Withheld func() Withheld
}

// Index is the events in Elasticsearch. It is safe for concurrent use.
type Index struct {
	Parts
	cfg     Config
	name    string        // before the period, with the prefix of all indices
	writing chan struct{} // holds a token while events are written

	expungeEvery time.Duration

	prepared atomic.Bool   // the template is there
	shown    atomic.Uint64 // the offset up to which searches find everything
}

// New makes an index. It does no I/O.
func New(cfg Config, parts Parts) *Index {
	return &Index{Parts: parts, cfg: cfg, name: parts.Client.Index(cfg.Index), writing: make(chan struct{}, 1), expungeEvery: expungeEvery}
}

// pattern matches the names of all periods.
func (x *Index) pattern() string { return x.name + "-2*" }

// searchable is the longest text that can be searched for, in characters. Longer texts are stored, too.
const searchable = 1024

// template returns the index template for the indices of new periods.
func (x *Index) template() map[string]any {
	word := map[string]any{"type": "keyword", "ignore_above": searchable}
	settings := map[string]any{
		"index.auto_expand_replicas": "0-1", // one replica, as soon as there is a node for it
		"index.gc_deletes":           "1h",  // how late a write may come that an erasure has overtaken
		// An erasure must rewrite every file that has data of the subject, not only those with many replaced documents.
		"index.merge.policy.expunge_deletes_allowed": 0,
	}
	if x.cfg.Lifecycle != "" {
		settings["index.lifecycle.name"] = x.cfg.Lifecycle
	}
	return map[string]any{
		"index_patterns": []string{x.pattern()},
		"priority":       500, // above Elasticsearch's own templates
		"template": map[string]any{
			"settings": settings,
			"mappings": map[string]any{"dynamic": false, "properties": map[string]any{
				"time":           map[string]any{"type": "date_nanos", "ignore_malformed": true},
				"offset":         map[string]any{"type": "long"},
				"index":          map[string]any{"type": "integer"},
				"id":             word,
				"type":           word,
				"table":          word,
				"subject":        word,
				"key":            word,
				"correlation_id": word,
				"causation_id":   word,
				"persons":        map[string]any{"type": "keyword"}, // of any length: an erasure has to find them
				"event":          map[string]any{"type": "flattened", "ignore_above": searchable, "depth_limit": 100},
				"erased":         map[string]any{"type": "object", "enabled": false},
			}},
		},
	}
}

// prepare stores the template in Elasticsearch if this process has not done so yet.
func (x *Index) prepare(ctx context.Context) error {
	if x.prepared.Load() {
		return nil
	}
	err := x.Client.PutTemplate(ctx, x.name, x.template())
	if err != nil {
		err = fmt.Errorf("put index template %s: %w", x.name, err)
		if sink.Class(err) == sink.Fatal && x.cfg.Lifecycle != "" {
			return sink.Fatalf("check that the cluster supports index lifecycles, or set events.audit.retention instead of events.audit.lifecycle", "%w", err)
		}
		return err
	}
	x.prepared.Store(true)
	return nil
}

// show makes searches find everything up to an offset. All of that must have been written.
func (x *Index) show(ctx context.Context, upto event.Offset) error {
	if upto <= event.Offset(x.shown.Load()) {
		return nil
	}
	if err := x.refresh(ctx); err != nil {
		return err
	}
	broadcast.Raise(&x.shown, uint64(upto))
	return nil
}

func (x *Index) refresh(ctx context.Context) error {
	var answer struct {
		Shards struct{ Failed int } `json:"_shards"`
	}
	err := x.Client.SendRead(ctx, esapi.IndicesRefreshRequest{Index: []string{x.pattern()}}, &answer)
	if err == nil && answer.Shards.Failed > 0 {
		err = errors.New("some shards were not refreshed")
	}
	if err != nil {
		return fmt.Errorf("refresh %s: %w", x.pattern(), err)
	}
	return nil
}
