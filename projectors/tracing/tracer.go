package tracing

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/internal/secret"
)

// MaxQueued is how many spans wait for the collector at most.
const MaxQueued = 8192

// Config configures a Tracer.
type Config struct {
	// URL is where spans are posted to, with its path. Required.
	URL string
	// Headers are added to each request. Default none.
	Headers map[string]string
	// RenewableURL and RenewableHeaders are read again when the collector answers 401 or 403. Default none.
	RenewableURL     *secret.Value
	RenewableHeaders map[string]*secret.Value
	// Service and Version are the attributes service.name and service.version.
	Service, Version string
	// Attributes are further attributes of the resource. Default none.
	Attributes map[string]string
	// Timeout limits one attempt to send spans. Default 10s.
	Timeout time.Duration
	// Gzip compresses requests. Default false.
	Gzip bool
	// TLS has the authorities and the client certificate. Default: the system's authorities.
	TLS *outgoing.Trust
	// Journal is the journal's identity. It separates the spans of deployments that read the same database.
	Journal string
}

// Tracer records spans and sends them to a collector. It is safe for concurrent use.
type Tracer struct {
	cfg    Config
	log    *slog.Logger
	client *http.Client
	queue  chan span
	filled chan struct{} // signals that the queue has enough spans for a request

	exported, dropped prometheus.Counter
	failing           bool // the last request failed; only Run uses it
}

// New returns a tracer. It sends nothing until Run is called.
func New(cfg Config, log *slog.Logger) *Tracer {
	return &Tracer{
		cfg: cfg, log: log, client: newClient(cfg), queue: make(chan span, MaxQueued), filled: make(chan struct{}, 1),
		exported: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "lanternist_spans_exported_total", Help: "Spans that the collector has accepted.",
		}),
		dropped: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "lanternist_spans_dropped_total", Help: "Spans that did not fit into the queue, or that the collector did not accept.",
		}),
	}
}

// Register exports the numbers of sent and dropped spans.
func Register(registerer prometheus.Registerer, t *Tracer) error {
	for _, c := range []prometheus.Collector{t.exported, t.dropped} {
		if err := registerer.Register(c); err != nil {
			return fmt.Errorf("register metrics of traces: %w", err)
		}
	}
	return nil
}

// Journaled records that a transaction has become durable, with its end in the given batch. It does nothing if the
// transaction is not traced.
func (t *Tracer) Journaled(tx *event.Transaction, batch uint64) {
	parent, traced := ParentOf(tx)
	if !traced {
		return
	}
	t.record(tx.CommitTime, span{
		TraceID: parent.traceID, ParentID: parent.spanID, ID: t.journalSpanID(parent, tx.CommitLSN),
		Name: "journal", Kind: kindConsumer,
		Attributes: []attribute{
			{"lanternist.transaction.xid", integer(int64(tx.XID))},
			{"lanternist.transaction.lsn", text(tx.CommitLSN.String())},
			{"lanternist.journal.batch", integer(int64(batch))},
		},
	})
}

// Projection is the work of one projector for one traced transaction.
type Projection struct {
	Parent     Parent
	CommitLSN  pglogrepl.LSN
	Appended   time.Time // of the first batch with a change that the view reads
	View, Sink string
	Generation int
	Documents  []string // ids of affected documents
	Truncated  bool     // other documents may be affected, too
	Parked     []string // those of Documents that are dead letters
}

// Projected records that the documents of a projection have been written or parked.
func (t *Tracer) Projected(p *Projection) {
	s := span{
		TraceID: p.Parent.traceID, ParentID: t.journalSpanID(p.Parent, p.CommitLSN), ID: fmt.Sprintf("%016x", rand.Uint64()|1),
		Name: "project " + p.View + "." + p.Sink, Kind: kindInternal,
		Attributes: []attribute{
			{"lanternist.view", text(p.View)},
			{"lanternist.sink", text(p.Sink)},
			{"lanternist.generation", integer(int64(p.Generation))},
			{"lanternist.documents.ids", texts(p.Documents)},
			{"lanternist.documents.truncated", boolean(p.Truncated)},
		},
	}
	if len(p.Parked) > 0 {
		s.Attributes = append(s.Attributes, attribute{"lanternist.documents.parked", texts(p.Parked)})
		s.Status = status{statusError, "document parked; run: lanternist deadletters list --view " + p.View}
	}
	t.record(p.Appended, s)
}

// Drop counts a span for which the caller has no room.
func (t *Tracer) Drop() { t.dropped.Inc() }

func (t *Tracer) journalSpanID(parent Parent, commit pglogrepl.LSN) string {
	sum := sha256.Sum256([]byte(t.cfg.Journal + parent.spanID + commit.String()))
	return hex.EncodeToString(sum[:8])
}

// record queues a span that ends now.
func (t *Tracer) record(start time.Time, s span) {
	s.End = time.Now().UnixNano()
	s.Start = min(start.UnixNano(), s.End) // the source's clock may be ahead
	select {
	case t.queue <- s:
	default:
		t.Drop()
	}
	if len(t.queue) >= requestSpans {
		select {
		case t.filled <- struct{}{}:
		default:
		}
	}
}
