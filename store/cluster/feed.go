package cluster

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/jackc/pglogrepl"
)

// The feed passes the leader's position to its followers with little delay.
//
// A follower long-polls the leader for the end of the journal, and reads the batches from the shared state. The feed
// also has the source's position while nothing captured changes, which the leader stores only rarely. A follower can
// ask the leader for a keepalive of the source.
//
// Nothing depends on the feed for its correctness: each position is true even if its sender was replaced, and a
// follower without the feed reads the shared state.

// FeedPath is the route of FeedHandler. It takes POST requests.
const FeedPath = "/v1/cluster/internal/feed"

// pollTime is how long the leader holds a request while its position stays the same.
const pollTime = 250 * time.Millisecond

// maxMessage bounds requests and answers, in bytes.
const maxMessage = 4 << 10

// LeaderPosition is how far the leader is. It reads LSN, Sequence and Loads in this order.
type LeaderPosition struct {
	Journal  string        `json:"journal"`  // identity
	Epoch    string        `json:"epoch"`    // of the source
	LSN      pglogrepl.LSN `json:"lsn"`      // everything captured that committed before it is in the batches up to Sequence
	Sequence uint64        `json:"sequence"` // of the journal's last batch
	Loads    uint64        `json:"loads"`    // revision of the load numbers

	Connected bool          `json:"connected"`           // the leader receives from the source
	Keepalive pglogrepl.LSN `json:"keepalive,omitempty"` // the end of the log that the source named last
	Age       time.Duration `json:"age,omitempty"`       // since the log was known to end there, in nanoseconds
	HeldBy    string        `json:"held_by,omitempty"`   // the standbys' slots for which the source holds changes back
}

// FeedSource is what the feed needs of the running leader.
type FeedSource interface {
	// Position returns the position, and a channel that is closed when it may have changed.
	Position() (LeaderPosition, <-chan struct{})
	// Ask asks the source for a keepalive. If until is not 0, it asks until that position is reached.
	Ask(until pglogrepl.LSN)
}

// request is the body of a request.
type request struct {
	// Known makes the leader wait while its position is this one.
	Known *LeaderPosition `json:"known,omitempty"`
	// Ask and Until are a call of FeedSource.Ask.
	Ask   bool          `json:"ask,omitempty"`
	Until pglogrepl.LSN `json:"until,omitempty"`
}

// FeedHandler answers followers. leader returns nil while this node is not the leader; the answer is then 503.
func FeedHandler(leader func() FeedSource) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost {
			w.Header().Set("Allow", http.MethodPost)
			http.Error(w, "the feed takes POST requests", http.StatusMethodNotAllowed)
			return
		}
		var q request
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxMessage)).Decode(&q); err != nil {
			http.Error(w, "the body is not a request of the feed: "+err.Error(), http.StatusBadRequest)
			return
		}
		l := leader()
		if l == nil {
			http.Error(w, "this node is not the leader", http.StatusServiceUnavailable)
			return
		}
		if q.Ask {
			l.Ask(q.Until)
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(await(r.Context(), l, q.Known)) // a follower that gets no answer asks again
	})
}

// await returns the leader's position as soon as it differs from known, or after pollTime.
func await(ctx context.Context, l FeedSource, known *LeaderPosition) LeaderPosition {
	p, changed := l.Position()
	if known == nil || p.LSN != known.LSN || p.Sequence != known.Sequence || p.Loads != known.Loads {
		return p
	}
	timer := time.NewTimer(pollTime)
	defer timer.Stop()
	select {
	case <-changed:
	case <-timer.C:
	case <-ctx.Done():
	}
	p, _ = l.Position()
	return p
}
