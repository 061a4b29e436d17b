package front

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/route"
)

// request is a request on its way to the node that answers it.
type request struct {
	w     http.ResponseWriter
	r     *http.Request
	query url.Values
	body  []byte

	to     destination
	view   string // whose holder answers; "" for the leader
	duty   string // replaces the duty of view; usually ""
	origin string // the node that forwarded it, or ""
	write  bool   // it must not run twice
	plain  bool   // it needs only the sinks

	until    time.Time // the end of its wait
	hasWait  bool      // the wait that is left can be passed on
	repeated bool      // it was held before this attempt
	why      string    // the reason why it has no answer yet
}

// newRequest reads what the routing depends on. If it returns nil, it has refused the request.
func (f *Front) newRequest(w http.ResponseWriter, r *http.Request, to destination) *request {
	query, malformed := url.ParseQuery(r.URL.RawQuery)
	q := &request{w: w, r: r, query: query, to: to, view: viewOf(r, query, to), origin: r.Header.Get(originHeader)}
	if q.origin == f.peers.self { // a node that asks itself is a client
		q.origin = ""
	}
	q.write = r.Method != http.MethodGet && r.Method != http.MethodHead && r.Pattern != syncRoute && r.Pattern != previewRoute && !q.asksForTicket()
	q.plain = to == toSinks && malformed == nil && !query.Has("after") &&
		(r.Pattern != documentRoute || !slices.ContainsFunc([]string{"min_version", "min_row_version", "as_of"}, query.Has))
	if !q.readBody() {
		return nil
	}
	wait, text := f.cfg.Wait, q.waitText()
	if given, err := time.ParseDuration(text); err == nil && given >= 0 && given <= f.cfg.MaxWait {
		wait, q.hasWait = given, true
	} else { // the Server refuses a bad wait
		q.hasWait = text == "" && (to == toSinks || r.Pattern == syncRoute)
	}
	if r.Pattern == statusRoute {
		wait = 0
	}
	q.until, q.hasWait = time.Now().Add(wait), q.hasWait && malformed == nil && len(query["wait"]) <= 1
	return q
}

// isRestricted reports whether the caller is an end user.
func (q *request) isRestricted() bool {
	p := access.FromContext(q.r.Context())
	return p != nil && p.Restricted()
}

// readBody reads the body, because the request may be sent later. The port has bounded its size and its time.
func (q *request) readBody() bool {
	if q.r.ContentLength == 0 {
		return true
	}
	var err error
	q.body, err = io.ReadAll(q.r.Body)
	tooLarge, isTooLarge := errors.AsType[*http.MaxBytesError](err)
	switch {
	case isTooLarge:
		route.Refuse(q.w, http.StatusRequestEntityTooLarge, 0, fmt.Sprintf("the body may have at most %d bytes", tooLarge.Limit))
	case errors.Is(err, os.ErrDeadlineExceeded):
		route.Refuse(q.w, http.StatusRequestTimeout, 0, "the body was not sent in time")
	case err != nil:
		route.Refuse(q.w, http.StatusBadRequest, 0, "the body cannot be read: "+err.Error())
	}
	return err == nil
}

// waitText returns the wait that the client has asked for, or "".
func (q *request) waitText() string {
	if q.r.Pattern != syncRoute {
		return strings.TrimSpace(q.query.Get("wait"))
	}
	var body struct {
		Wait string `json:"wait"`
	}
	if json.Unmarshal(q.body, &body) != nil {
		return "malformed"
	}
	return body.Wait
}

// next returns the request for one attempt. After a delay it has the wait that is left.
func (q *request) next(ctx context.Context) *http.Request {
	r, body := q.r.WithContext(ctx), q.body
	r.URL = new(*r.URL) // a Server changes the query
	if q.repeated && q.hasWait {
		left := max(0, time.Until(q.until)).Round(time.Millisecond).String()
		if q.r.Pattern == syncRoute {
			body = withWait(body, left)
		} else {
			q.query.Set("wait", left)
			r.URL.RawQuery = q.query.Encode()
		}
	}
	r.Body, r.ContentLength, r.TransferEncoding = http.NoBody, int64(len(body)), nil
	if len(body) > 0 {
		r.Body = io.NopCloser(bytes.NewReader(body))
	}
	return r
}

// withWait returns a JSON object with another wait. It returns any other body unchanged.
func withWait(body []byte, wait string) []byte {
	var members map[string]json.RawMessage
	if json.Unmarshal(body, &members) != nil || members == nil {
		return body
	}
	members["wait"] = fmt.Appendf(nil, "%q", wait)
	changed, err := json.Marshal(members)
	if err != nil {
		return body
	}
	return changed
}
