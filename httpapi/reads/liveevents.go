package reads

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/lanternist/lanternist/httpapi/live"
	"github.com/lanternist/lanternist/httpapi/route"
)

// The delays before a client reconnects.
const (
	// retrySpread is the period over which clients reconnect after a failure of the daemon.
	retrySpread = 10 * time.Second
	// retryLeast is the shortest pause after the daemon has ended a stream on purpose.
	retryLeast = 100 * time.Millisecond
	// retryEach is what each open stream adds to the spread in that case, because all streams may end together.
	retryEach = time.Millisecond
)

// liveWriteBytes is the size from which a batch is sent in parts.
const liveWriteBytes = 32 << 10

// liveBuffers is a pool of *[]byte. A stream holds a buffer only while it writes.
var liveBuffers = sync.Pool{New: func() any { return new([]byte) }}

// borrowBuffer gives a writer an empty buffer until giveBack is called.
func borrowBuffer(w *route.SSEWriter) (giveBack func()) {
	pooled := liveBuffers.Get().(*[]byte)
	w.Buf = (*pooled)[:0]
	return func() {
		if cap(w.Buf) <= 2*liveWriteBytes {
			*pooled = w.Buf
			liveBuffers.Put(pooled)
		}
		w.Buf = nil
	}
}

// sendBatch sends st.batch. It asks mustEnd before each write, so that a client gets nothing after its access has ended.
func (st *liveStream) sendBatch(ctx context.Context) *liveEnd {
	batch := st.batch
	st.batch = live.Batch{}
	defer borrowBuffer(&st.SSEWriter)()
	defer st.subscription.Sent()
	if batch.IDs != nil {
		st.Buf = appendRetry(st.Buf, time.Second, retrySpread)
		st.Buf = appendStart(st.Buf, batch.IDs)
	}
	for _, id := range batch.Removes {
		st.Buf = append(appendJSON(append(st.Buf, "event: remove\ndata: {\"id\":"...), id), "}\n\n"...)
	}
	for _, doc := range batch.Puts {
		if len(st.Buf) >= liveWriteBytes {
			if end := st.sendPart(ctx); end != nil {
				return end
			}
		}
		st.Buf = appendPut(st.Buf, doc)
	}
	if batch.Order != nil {
		st.Buf = append(appendJSON(append(st.Buf, "event: order\ndata: {\"ids\":"...), batch.Order), "}\n\n"...)
	}
	st.Buf = st.routes.appendCurrent(st.Buf, &batch, st.hash)
	end := st.sendPart(ctx)
	if end == nil {
		st.routes.metrics.puts.Add(float64(len(batch.Puts)))
		st.routes.metrics.removes.Add(float64(len(batch.Removes)))
	}
	return end
}

// sendPart sends the buffer, unless the stream must end.
func (st *liveStream) sendPart(ctx context.Context) *liveEnd {
	if end := st.mustEnd(ctx); end != nil {
		return end
	}
	began := time.Now()
	err := st.Flush()
	if err == nil {
		return nil
	}
	end := &liveEnd{reason: endClient, broken: true}
	if ended := st.subscription.Context(); ended.Err() != nil {
		end.reason = st.endOf(context.Cause(ended)).reason
	} else if errors.Is(err, os.ErrDeadlineExceeded) || time.Since(began) > lastWriteTimeout { // watchClient may close it first
		end.reason = endSlow
	}
	return end
}

// sendEnd sends the last block of a stream. Without a problem, it shortens the client's pause if few streams are open.
func (st *liveStream) sendEnd(end *liveEnd) error {
	st.Stall = lastWriteTimeout
	if end.problem == nil {
		st.Buf = appendRetry(st.Buf, retryLeast, shortSpread(st.routes.places.count()))
		return st.Flush()
	}
	p, _ := errors.AsType[*route.Problem](st.query.reader.conceal(end.problem)) // it returns a Problem
	st.Buf = appendRetry(st.Buf, time.Second, retrySpread)
	return st.SendProblem(p)
}

// appendRetry appends a block that sets a random pause before the client reconnects.
func appendRetry(buf []byte, least, most time.Duration) []byte {
	return fmt.Appendf(buf, "retry: %d\n\n", (least + rand.N(most-least)).Milliseconds())
}

// shortSpread returns the longest pause after the daemon ends a stream on purpose, given the number of open streams.
func shortSpread(streams int) time.Duration {
	return min(time.Second+time.Duration(streams)*retryEach, retrySpread)
}

func appendStart(buf []byte, ids []string) []byte {
	return append(appendJSON(append(buf, "event: start\ndata: {\"ids\":"...), ids), "}\n\n"...)
}

func (s *liveRoutes) appendCurrent(buf []byte, batch *live.Batch, hash string) []byte {
	buf = appendEventID(append(buf, "event: current\nid: "...), batch, hash)
	return fmt.Appendf(buf, "\ndata: {\"position\":%q}\n\n", s.cfg.TokenAt(batch.Position.LSN))
}

func appendPut(buf []byte, doc live.Document) []byte {
	buf = appendJSON(append(buf, "event: put\ndata: {\"id\":"...), doc.ID)
	buf = strconv.AppendUint(append(buf, `,"version":`...), uint64(doc.Version), 10)
	buf = append(append(buf, `,"document":`...), doc.Body...)
	route.OneLine(buf[len(buf)-len(doc.Body):])
	return append(buf, "}\n\n"...)
}

func appendJSON[T string | []string](buf []byte, texts T) []byte {
	encoded, _ := json.Marshal(texts) // it cannot fail for texts
	return append(buf, encoded...)
}
