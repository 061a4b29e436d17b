package search

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/elastic/go-elasticsearch/v8/esapi"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

const (
	// idBytesMax is Elasticsearch's limit; a longer id would fail the whole request.
	idBytesMax = 512
	// bulkAttempts is how often documents are sent for which the cluster has no room, before they are reported to the
	// caller.
	bulkAttempts = 4
)

// write is one Write under way: its documents are cut into chunks, which a few workers send.
type write struct {
	client     *Client
	target     string           // an index or alias
	generation *Generation      // nil for an index of another package, which the request may create
	checkpoint *sink.Checkpoint // to save; may be nil
	companions *companionWriter // may be nil
	storesIDs  bool             // see idMember
	terms      *termsWriter     // may be nil
	keys       *keysWriter      // may be nil
	ranks      ranks
	docs       []views.Document
	tail       []byte
	mu         sync.Mutex
	next       int // first document that is in no chunk yet
	failures   []sink.Failure
	newer      []int  // documents that the index holds in a newer version
	answered   []bool // by document, when there is more than one request: applied, or named in failures
}

// Write implements sink.Generation.
func (g *Generation) Write(ctx context.Context, version event.Offset, docs []views.Document) ([]sink.Failure, error) {
	g.Sending(version)
	g.store.repeats.record(time.Now(), g, version, docs)
	if len(docs) > 0 {
		defer g.store.visible.wrote(version)
	}
	w := g.newWrite(version, docs)
	if err := w.run(ctx); err != nil {
		return nil, fmt.Errorf("write %d documents to %s: %w", len(docs), g.names.index, err)
	}
	return w.failures, nil
}

// run sends everything. The first chunk is sent by the caller's goroutine; others are started while documents are left.
func (w *write) run(ctx context.Context) error {
	first := w.client.chunk()
	w.fill(first)
	if w.done() { // the common case: one request
		return w.finish(ctx, first)
	}
	w.answered = make([]bool, len(w.docs))
	group, groupCtx := errgroup.WithContext(ctx)
	group.Go(func() error { return w.work(groupCtx, first) })
	for range w.client.cfg.BulkWorkers - 1 {
		group.Go(func() error {
			c := w.client.chunk()
			w.fill(c)
			return w.work(groupCtx, c)
		})
	}
	err := group.Wait()
	if err != nil && ctx.Err() == nil && w.reportUnanswered(err) {
		return nil
	}
	return err
}

// reportUnanswered adds the documents without an answer to the failures, if others have one and the error is transient.
// Without this, a cluster so slow that each Write has an unanswered request would get the same documents for ever.
func (w *write) reportUnanswered(err error) bool {
	if sink.Class(err) != sink.Transient || errors.Is(err, sink.ErrLost) || !slices.Contains(w.answered, true) {
		return false
	}
	for _, f := range w.failures {
		w.answered[f.Index] = true
	}
	for i, answered := range w.answered {
		if !answered {
			w.failures = append(w.failures, sink.Failure{Index: i, Err: err})
		}
	}
	return true
}

// took records the documents that a request was answered for, except those to send again.
func (w *write) took(c *chunk, again []int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.answered == nil {
		return
	}
	for _, i := range c.index {
		w.answered[i] = true
	}
	for _, i := range again {
		w.answered[i] = false
	}
}

// work sends c and then chunk after chunk until no document is left.
func (w *write) work(ctx context.Context, c *chunk) error {
	for len(c.index) > 0 {
		if err := w.finish(ctx, c); err != nil {
			return err
		}
		c = w.client.chunk()
		w.fill(c)
	}
	w.client.recycle(c)
	return nil
}

func (w *write) done() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.next == len(w.docs)
}

// fill puts the next documents into c, up to the size in use. It adds those that cannot be sent at all to the failures.
func (w *write) fill(c *chunk) {
	target := w.client.size.Bytes()
	w.mu.Lock()
	defer w.mu.Unlock()
	size := 0
	for ; w.next < len(w.docs); w.next++ {
		d := &w.docs[w.next]
		if d.Body == nil && checkID(d.ID) != nil {
			continue // the index cannot have it, so there is nothing to delete
		}
		if err := unsendable(d); err != nil {
			w.failures = append(w.failures, sink.Failure{Index: w.next, Err: err})
			continue
		}
		size += sizeOf(d) + w.terms.size(d) + w.keys.size(d) + w.companions.size(d)
		if size > target && len(c.index) > 0 {
			return
		}
		c.index = append(c.index, w.next)
	}
}

// unsendable returns an error if the document would make a whole request fail, or replace another one.
func unsendable(d *views.Document) error {
	if bytes.IndexByte(d.Body, '\n') >= 0 {
		return sink.Permanentf("the document is not on one line")
	}
	return checkID(d.ID)
}

// checkID returns why no index can have a document with an id.
func checkID(id string) error {
	switch {
	case id == "":
		return sink.Permanentf("the document id is empty: Elasticsearch has no such id")
	case len(id) > idBytesMax:
		return sink.Permanentf("the document id has %d bytes: Elasticsearch takes at most %d", len(id), idBytesMax)
	case !utf8.ValidString(id):
		return sink.Permanentf("the document id %q is not UTF-8, which Elasticsearch requires: convert the row's key", id)
	}
	return nil
}

// finish sends a chunk until each of its documents is applied or is a failure. The caller must not use c afterwards.
func (w *write) finish(ctx context.Context, c *chunk) error {
	defer func() { w.client.recycle(c) }()
	pauses := backoff.New(backoff.Config{Min: 100 * time.Millisecond, Max: time.Second})
	for attempt := 1; len(c.index) > 0; attempt++ {
		reusable, out, err := w.send(ctx, c)
		sent := len(c.body)
		if !reusable {
			c = &chunk{index: c.index} // the transport may still read the body
		}
		switch status := statusOf(err); {
		case status == http.StatusRequestEntityTooLarge:
			w.shrink(c, sent)
			return w.split(ctx, c, err)
		case status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable:
			out.again, out.refused = append(out.again[:0], c.index...), err
		case err != nil:
			return w.generation.explain(ctx, err)
		}
		w.name(out.failures)
		w.took(c, out.again)
		if len(out.again) == 0 {
			w.forget(c, sent)
			return nil
		}
		w.shrink(c, sent)
		w.client.pushbacks.Add(1)
		if len(c.index) == 1 && (attempt == bulkAttempts || isPermanentRefusal(out.refused)) {
			if outsize := w.outsize(ctx, c.index[0], sent, out.refused); outsize != nil {
				w.name([]sink.Failure{{Index: c.index[0], Err: outsize}})
				w.took(c, nil)
				return nil
			}
		}
		if attempt == bulkAttempts {
			if err != nil {
				return err
			}
			w.nameAll(out.again, out.refused)
			return nil
		}
		c.index = append(c.index[:0], out.again...)
		if err := pauses.Wait(ctx); err != nil {
			return errors.Join(err, out.refused)
		}
	}
	return nil
}

// shrink makes the next requests smaller than one that was refused. It ignores the refusal of a single document that is
// larger than the size in use, because that says nothing about other requests.
func (w *write) shrink(c *chunk, sent int) {
	if len(c.index) > 1 || sent <= w.client.size.Bytes() {
		w.client.size.Refused(sent)
	}
}

// forget removes the refusals of a large document after it was accepted.
func (w *write) forget(c *chunk, sent int) {
	if len(c.index) == 1 && sent >= outsizeLeast {
		w.client.outsizes.forget(w.target + "/" + w.docs[c.index[0]].ID)
	}
}

// split sends a request that was too large in two halves. A single document that is too large is a failure.
func (w *write) split(ctx context.Context, c *chunk, tooLarge error) error {
	if len(c.index) == 1 {
		doc := c.index[0]
		w.name([]sink.Failure{{Index: doc, Err: sink.Permanentf(
			"the document has %d bytes, more than Elasticsearch takes in one request (http.max_content_length): %w",
			len(w.docs[doc].Body), tooLarge)}})
		return nil
	}
	half := len(c.index) / 2
	for _, part := range [][]int{c.index[:half], c.index[half:]} {
		smaller := w.client.chunk()
		smaller.index = append(smaller.index, part...)
		if err := w.finish(ctx, smaller); err != nil {
			return err
		}
	}
	return nil
}

// send performs one bulk request. reusable reports whether the transport has stopped reading the body of c.
func (w *write) send(ctx context.Context, c *chunk) (reusable bool, out outcome, err error) {
	c.body = c.body[:0]
	c.reply.Reset()
	for _, i := range c.index {
		d := &w.docs[i]
		if c.body = appendDocument(c.body, d, w.tail, w.companions); w.storesIDs && d.Body != nil {
			c.body = w.withMembers(c.body, d)
		}
	}
	body := &bulkBody{}
	if w.generation == nil {
		err = w.exchange(ctx, w.target, c, body)
	} else if out.refused, err = w.exchangeMarked(ctx, c, body); out.refused != nil {
		out.again = slices.Clone(c.index) // no document counts without the mark
	}
	if err == nil && out.refused == nil {
		out, err = readReply(c.reply.Bytes(), c.index, w.generation != nil)
		w.outdated(out.newer)
	}
	return body.readers.Load() == 0, out, err
}

// exchangeMarked is exchange for a generation. refused is the answer to the mark, if the cluster had no room for it.
func (w *write) exchangeMarked(ctx context.Context, c *chunk, body *bulkBody) (refused, err error) {
	g := w.generation
	if err := g.Err(); err != nil {
		return nil, err
	}
	alias, n, err := g.currentBulkAlias(ctx)
	if err != nil {
		return nil, err
	}
	s := g.Writes.begin()
	defer g.Writes.end(s)
	if c.body, err = w.appendMark(c.body, s); err != nil {
		return nil, err
	}
	err = w.exchange(ctx, alias, c, body)
	stray := body.repeated.Load() || errors.Is(err, sink.ErrUnanswered)
	if err == nil {
		if err = w.readMark(c.reply.Bytes(), s); lacksRoom(statusOf(err)) {
			refused, err = err, nil
		}
	}
	return refused, g.Writes.alias.settle(n, stray, err)
}

// exchange sends the body of a chunk, and reads the answer into its reply.
func (w *write) exchange(ctx context.Context, target string, c *chunk, body *bulkBody) error {
	ctx, cancel := context.WithTimeout(ctx, w.client.cfg.BulkTimeout)
	defer cancel()
	body.whole, body.text = c.body, bytes.NewReader(c.body)
	began := time.Now()
	body.readers.Add(1)
	err := w.client.exchange(ctx, bulkRequest(target, body, w.generation != nil), &c.reply)
	switch {
	case err == nil:
		w.client.size.Accepted(len(c.body), time.Since(began))
	case errors.Is(err, context.DeadlineExceeded):
		w.client.size.Refused(len(c.body))
	}
	return classify(err)
}

func bulkRequest(target string, body io.Reader, requireAlias bool) esapi.BulkRequest {
	return esapi.BulkRequest{
		Index: target, Body: body, RequireAlias: &requireAlias, FilterPath: []string{bulkFilter},
		Header: http.Header{"Content-Type": {"application/x-ndjson"}},
	}
}

// bulkBody counts the readers that may still use a chunk's body. An answer can arrive before the whole request was
// read, and the transport closes the body when it stops reading.
type bulkBody struct {
	whole   []byte
	text    *bytes.Reader
	parent  *bulkBody // nil for the first
	readers atomic.Int32
	closed  atomic.Bool
	// repeated is set if the transport has sent the request again, as to another node.
	repeated atomic.Bool
}

// again returns the body for a repetition of the request.
func (b *bulkBody) again() (io.ReadCloser, error) {
	b.readers.Add(1)
	b.repeated.Store(true)
	return &bulkBody{whole: b.whole, text: bytes.NewReader(b.whole), parent: b}, nil
}

// Read implements io.Reader.
func (b *bulkBody) Read(into []byte) (int, error) { return b.text.Read(into) }

// Close records that the transport has stopped reading the body.
func (b *bulkBody) Close() error {
	if !b.closed.Swap(true) {
		if b.parent != nil {
			b.parent.readers.Add(-1)
		} else {
			b.readers.Add(-1)
		}
	}
	return nil
}

func (w *write) name(failures []sink.Failure) {
	if len(failures) == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.failures = append(w.failures, failures...)
}

func (w *write) outdated(docs []int) {
	if len(docs) == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.newer = append(w.newer, docs...)
}

func (w *write) nameAll(docs []int, err error) {
	failures := make([]sink.Failure, len(docs))
	for i, doc := range docs {
		failures[i] = sink.Failure{Index: doc, Err: fmt.Errorf("elasticsearch had no room for the document: %w", err)}
	}
	w.name(failures)
}

// chunk returns an empty chunk, with the memory of an earlier one if possible.
func (c *Client) chunk() *chunk {
	if used, ok := c.buffers.Get().(*chunk); ok {
		used.reset()
		return used
	}
	return &chunk{}
}

// recycle keeps a chunk for the next Write, unless a single large document has made it huge.
func (c *Client) recycle(used *chunk) {
	if cap(used.body) <= 2*c.cfg.BulkBytes {
		c.buffers.Put(used)
	}
}
