package search

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"sync"
	"time"

	"github.com/lanternist/lanternist/projectors/sink"
)

const (
	// outsizeLeast is the smallest request with a single document that can be refused because of its own size. A
	// smaller one is refused because of the other load of the cluster.
	outsizeLeast = 1 << 20
	// outsizePatience is how long such a document may be refused, while small requests are accepted, before its failure
	// is permanent.
	outsizePatience = 20 * time.Second
	// outsizeForgotten is how long after the last refusal of a document its refusals are forgotten.
	outsizeForgotten = 10 * time.Minute
	// outsizeKept bounds how many documents are known at once.
	outsizeKept = 1000
)

// outsizes records the refusals of documents that the cluster had no room for, each alone in its request. It is safe
// for concurrent use.
type outsizes struct {
	mu      sync.Mutex
	refused map[string]*refusals
}

// refusals are those of one document.
type refusals struct {
	first, last time.Time
	times       int
}

// note adds refusals of a document, and returns all so far.
func (o *outsizes) note(document string, times int) refusals {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := time.Now()
	r := o.refused[document]
	if r == nil || now.Sub(r.last) > outsizeForgotten {
		if o.refused == nil || len(o.refused) >= outsizeKept {
			o.refused = map[string]*refusals{}
		}
		r = &refusals{first: now}
		o.refused[document] = r
	}
	r.last = now
	r.times += times
	return *r
}

// forget removes the refusals of a document, which was accepted.
func (o *outsizes) forget(document string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.refused, document)
}

// operationBytes matches the two sizes in Elasticsearch's refusal: that of the request, and the limit for all requests
// together. The limit depends on a node's settings and heap (indexing_pressure.memory.limit).
var operationBytes = regexp.MustCompile(`(coordinating|primary)_operation_bytes=(\d+), max_(?:coordinating|coordinating_and_primary|primary)_bytes=(\d+)`)

// isPermanentRefusal reports whether a refusal for lack of room is permanent, because an idle cluster would not have room either.
func isPermanentRefusal(refused error) bool {
	m := operationBytes.FindStringSubmatch(refused.Error())
	if m == nil {
		return false
	}
	operation, err := strconv.ParseUint(m[2], 10, 64)
	most, mostErr := strconv.ParseUint(m[3], 10, 64)
	return err == nil && mostErr == nil && operation > most
}

// outsize handles a document that was refused in all attempts of a Write, alone in its request. If the cluster has no
// room for a small request either, the document is not the cause, and the result is nil. Else it returns the document's
// error, which is permanent if waiting has not helped or cannot help.
func (w *write) outsize(ctx context.Context, doc, sent int, refused error) error {
	if sent < outsizeLeast {
		return nil
	}
	const hint = "raise the heap of Elasticsearch, or indexing_pressure.memory.limit, or leave fields out of the view"
	size := len(w.docs[doc].Body)
	if isPermanentRefusal(refused) {
		return sink.Permanentf("the document has %d bytes, more than Elasticsearch takes at once (%s): %w", size, hint, refused)
	}
	if !w.takesSmall(ctx) {
		return nil
	}
	r := w.client.outsizes.note(w.target+"/"+w.docs[doc].ID, bulkAttempts)
	if long := r.last.Sub(r.first); long >= w.client.outsizePatience {
		return sink.Permanentf("the document has %d bytes, for which Elasticsearch had no room %d times in %s, while it took small requests (%s): %w",
			size, r.times, long.Round(time.Second), hint, refused)
	}
	return fmt.Errorf("%w: elasticsearch had no room for the document's %d bytes: %w", sink.ErrOthersTaken, size, refused)
}

// takesSmall reports whether the cluster accepts a small write now. It sends one that changes nothing, because its
// document does not exist.
func (w *write) takesSmall(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, w.client.cfg.Timeout)
	defer cancel()
	body := fmt.Appendf(nil, "{\"update\":{\"_id\":%q}}\n{\"doc\":{}}\n", rand.Text())
	var reply bytes.Buffer
	if err := w.client.exchange(ctx, bulkRequest(w.target, bytes.NewReader(body), true), &reply); err != nil {
		return false
	}
	var answer struct {
		Items []map[string]bulkItem `json:"items"`
	}
	if err := json.Unmarshal(reply.Bytes(), &answer); err != nil || len(answer.Items) != 1 {
		return false
	}
	return answer.Items[0]["update"].Status == http.StatusNotFound
}
