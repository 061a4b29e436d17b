package front

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
)

// The headers between nodes.
const (
	originHeader   = "Lanternist-Forwarded-By" // the name of the node that a client has asked
	instanceHeader = "Lanternist-Instance"     // proves that name: see IsFromNode
	refusedHeader  = route.NotRunHeader        // of an answer: the request was not run, and may be sent again
	locationHeader = "Lanternist-Location"     // of an answer: Location without http.prefix
)

// forwardedHeaders are the headers of a client that the API reads. The others stay behind, except for the
// credential. Some of them would also make the transport repeat a write.
var forwardedHeaders = []string{"Accept", "Content-Type", "If-None-Match", "Last-Event-Id", "Traceparent", "Tracestate", route.EndUserHeader}

// localHeaders are the headers of an answer that belong to one connection, or that the port sets.
var localHeaders = []string{"Connection", "Date", "Keep-Alive", "Transfer-Encoding", "Vary"}

const (
	// writeGrace is how long the answer to a write is awaited after the duty has moved.
	writeGrace = time.Second
	// statusTimeout bounds the wait for the leader's status. After it, the node answers with what it knows itself.
	statusTimeout = 5 * time.Second
	// applyTimeout bounds the wait for the leader to accept an apply. The command gives up earlier.
	applyTimeout = 10 * time.Minute
	// answerSlack is added to the time that the other node may take.
	answerSlack = 2 * time.Second
	// bufferedBytes is how much of an answer is read before the client gets any. Until then, a read can be repeated.
	bufferedBytes = 64 << 10
	// chunkBytes is what each forwarded stream keeps while it waits.
	chunkBytes = 4 << 10
)

var errLate = errors.New("it has not answered in time")

// refuseForwarded answers a forwarded request that was not run.
func refuseForwarded(w http.ResponseWriter, why string) {
	w.Header().Set(refusedHeader, route.NotRun)
	route.Refuse(w, http.StatusServiceUnavailable, time.Second, why)
}

// forward sends a request to another node, and reports whether the client has got an answer.
func (f *Front) forward(q *request, duty string, h holder) bool {
	if q.isLive() {
		select {
		case f.relayed <- struct{}{}:
			defer func() { <-f.relayed }()
		default:
			f.giveUp(q, http.StatusServiceUnavailable, fmt.Sprintf("%d live queries are forwarded already", cap(f.relayed)))
			return true
		}
	}
	ctx, cancel := context.WithCancelCause(q.r.Context())
	defer cancel(nil)
	late := time.AfterFunc(f.patience(q), func() { cancel(errLate) })
	defer late.Stop()
	if q.to != toStepDown { // it moves the duty itself
		var grace time.Duration
		if q.write {
			grace = writeGrace
		}
		var stop func()
		ctx, stop = f.watch(ctx, q, duty, h, grace)
		defer stop()
	}
	var sent atomic.Bool
	res, err := f.send(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { sent.Store(true) }}), q, h)
	if err != nil {
		return f.unanswered(q, h, sent.Load(), causeOf(ctx, err))
	}
	defer res.Body.Close()
	if strings.HasPrefix(res.Header.Get("Content-Type"), "text/event-stream") {
		f.metrics.forwarded(outcomeAnswered)
		f.relayStream(q.w, res, late)
		return true
	}
	begin, err := io.ReadAll(io.LimitReader(res.Body, bufferedBytes))
	if err != nil {
		return f.unanswered(q, h, true, causeOf(ctx, err))
	}
	return f.relay(q, h, res, begin)
}

// patience returns how long a live node may take for its answer.
func (f *Front) patience(q *request) time.Duration {
	switch {
	case q.r.Pattern == statusRoute:
		return statusTimeout
	case q.to == toSinks && q.view != "":
		return max(0, time.Until(q.until)) + f.cfg.ReadTimeout + answerSlack
	case q.r.Pattern == applyRoute:
		return applyTimeout
	case q.to == toStepDown:
		return stepDownTimeout + answerSlack
	}
	return f.cfg.MaxWait + f.cfg.ReadTimeout + answerSlack
}

func (f *Front) send(ctx context.Context, q *request, h holder) (*http.Response, error) {
	in := q.next(ctx)
	out, err := http.NewRequestWithContext(ctx, in.Method, h.address+in.URL.EscapedPath(), in.Body)
	if err != nil {
		return nil, err
	}
	out.URL.RawQuery, out.ContentLength = in.URL.RawQuery, in.ContentLength
	for _, name := range forwardedHeaders {
		if values := in.Header[name]; values != nil {
			out.Header[name] = values
		}
	}
	if f.cfg.Access != nil {
		return f.peers.forClient(out)
	}
	return f.peers.RoundTrip(out)
}

// causeOf returns the cause of a context that has ended, and otherwise err.
func causeOf(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// unanswered handles a request without a complete answer, and reports whether the client has got one. sent is false if
// no connection was made.
func (f *Front) unanswered(q *request, h holder, sent bool, err error) bool {
	q.why = fmt.Sprintf("node %s has not answered: %v", h.name, err)
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted {
		return f.misconfigured(q, q.why+"; see cluster.ca_file and cluster.address")
	}
	if !q.write || !sent {
		f.metrics.forwarded(outcomeFailed)
		return false
	}
	f.metrics.forwarded(outcomeUnknown)
	f.log.Debug("outcome of a forwarded request unknown", "route", q.r.Pattern, "node", h.name, "error", err)
	route.Refuse(q.w, http.StatusBadGateway, 0, fmt.Sprintf("the outcome is unknown: the request was sent to node %s, which has not answered (%v); "+
		"check whether it has taken effect before you repeat it", h.name, err))
	return true
}

// misconfigured answers a request that another node will not accept until a setting is changed.
func (f *Front) misconfigured(q *request, why string) bool {
	f.metrics.forwarded(outcomeFailed)
	f.giveUp(q, http.StatusServiceUnavailable, why)
	return true
}

// relay passes an answer to the client, unless the other node has not run the request. begin was read from its body.
func (f *Front) relay(q *request, h holder, res *http.Response, begin []byte) bool {
	switch refused := res.Header.Get(refusedHeader); {
	case refused == route.NotRun, refused != "" && q.plain: // the sinks may answer the next attempt
		f.metrics.forwarded(outcomeRefused)
		q.why = detailOf(res.StatusCode, begin)
		return false
	case res.StatusCode == http.StatusUnauthorized && q.r.Pattern == subscriptionRoute: // the holder has refused the ticket
		q.w.Header().Set("Connection", "close") // as in this node's own refusal
	case res.StatusCode == http.StatusOK && q.asksForTicket():
		res.Header.Del("Content-Length")
		begin = withPrefix(begin, f.cfg.Prefix)
	case res.StatusCode == http.StatusUnauthorized && f.cfg.Access != nil:
		return f.misconfigured(q, fmt.Sprintf("node %s refuses a credential that node %s has accepted: "+
			"unless it has just expired, give all nodes the same http.token and the same section access", h.name, f.peers.self))
	case res.StatusCode == http.StatusUnauthorized, res.StatusCode == http.StatusMisdirectedRequest:
		return f.misconfigured(q, fmt.Sprintf("node %s refuses the requests of node %s: give all nodes the same http.token", h.name, f.peers.self))
	}
	f.metrics.forwarded(outcomeAnswered)
	relayHeader(q.w, res)
	if _, err := q.w.Write(begin); err != nil || len(begin) < bufferedBytes {
		return true
	}
	if _, err := io.Copy(q.w, res.Body); err != nil {
		f.log.Debug("forwarded answer cut off", "route", q.r.Pattern, "node", h.name, "error", err)
		panic(http.ErrAbortHandler)
	}
	return true
}

func relayHeader(w http.ResponseWriter, res *http.Response) {
	for name, values := range res.Header {
		switch {
		case name == locationHeader:
			w.Header()["Location"] = values
		case !slices.Contains(localHeaders, name) && !strings.HasPrefix(name, "Access-Control-"):
			w.Header()[name] = values
		}
	}
	w.WriteHeader(res.StatusCode)
}

// relayStream passes server-sent events to the client as they arrive. The stream ends with the other node's, or if that
// node misses two heartbeats of the stream. Clients discard an event that is cut off.
func (f *Front) relayStream(w http.ResponseWriter, res *http.Response, late *time.Timer) {
	relayHeader(w, res)
	control, chunk := http.NewResponseController(w), make([]byte, chunkBytes)
	for {
		late.Reset(2*f.cfg.StreamHeartbeat + answerSlack)
		n, err := res.Body.Read(chunk)
		late.Stop()
		if n > 0 {
			err = errors.Join(err, control.SetWriteDeadline(time.Now().Add(f.cfg.StreamStall)))
			_, writing := w.Write(chunk[:n])
			err = errors.Join(err, writing, control.Flush())
		}
		if err != nil {
			f.log.Debug("forwarded stream ended", "error", err)
			return
		}
	}
}
