package deadletter

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/lanternist/lanternist/internal/outgoing"
)

// What a notice is about.
const (
	AlertRaised  = "raised"
	AlertCleared = "cleared"
)

// Headers of a notice.
const (
	HeaderTimestamp = "Lanternist-Timestamp" // seconds since 1970, of the attempt
	HeaderSignature = "Lanternist-Signature" // see SignNotice
)

// Notice is what is posted, as JSON.
type Notice struct {
	ID         string         `json:"id"` // the same at each attempt
	Event      string         `json:"event"`
	Time       time.Time      `json:"time"` // when the threshold was crossed
	Projector  string         `json:"projector"`
	Letters    int            `json:"letters"`
	Classes    map[string]int `json:"classes"`         // letters by class
	Oldest     time.Time      `json:"oldest,omitzero"` // when the oldest was parked
	Thresholds Thresholds     `json:"thresholds"`
	Help       string         `json:"help"` // a command
}

// Thresholds are those that were crossed; 0 is none.
type Thresholds struct {
	Letters    int     `json:"letters"`
	AgeSeconds float64 `json:"age_seconds"`
}

func (n *Notice) add(d Depth) {
	n.Letters += d.Letters
	n.Classes[d.Class] += d.Letters
	if n.Oldest.IsZero() || d.Oldest.Before(n.Oldest) {
		n.Oldest = d.Oldest
	}
}

// SignNotice returns the signature of a body at a timestamp: "sha256=" and the HMAC-SHA256, in hexadecimal, of the
// timestamp, a dot and the body.
func SignNotice(secret, timestamp string, body []byte) string {
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write([]byte(timestamp)) // never fails, as the others
	mac.Write([]byte{'.'})
	mac.Write(body)
	return "sha256=" + hex.EncodeToString(mac.Sum(nil))
}

// send sends the pending notices, the oldest first of each projector. It stops at the first failure, because
// the others would fail, too.
func (a *Alert) send(ctx context.Context) {
	for _, name := range slices.Sorted(maps.Keys(a.records)) {
		for r := a.records[name]; r != nil && len(r.Notices) > 0; r = a.records[name] {
			if time.Now().Before(a.next) || ctx.Err() != nil {
				return
			}
			err := a.deliver(ctx, *r)
			if ctx.Err() != nil {
				return
			}
			if err != nil {
				first := a.waits.Attempts() == 0
				wait := a.waits.Next()
				a.next = time.Now().Add(wait)
				if first {
					a.log.Warn("alert not delivered, trying again", "projector", name, "error", err)
				}
				a.updateStatus(err)
				return
			}
			a.waits.Reset()
			a.updateStatus(nil)
		}
	}
}

// deliver sends the first notice of a record, and records that it was accepted.
func (a *Alert) deliver(ctx context.Context, r record) error {
	if !r.Tried {
		r.Tried = true
		if err := a.save(ctx, r); err != nil {
			return err
		}
	}
	if err := a.post(ctx, r.Notices[0]); err != nil {
		return err
	}
	a.log.Info("alert delivered", "projector", r.Projector, "event", r.Notices[0].Event)
	r.Notices, r.Tried = r.Notices[1:], false
	return a.save(ctx, r)
}

func (a *Alert) post(ctx context.Context, n Notice) error {
	body, err := json.Marshal(n)
	if err != nil {
		return err
	}
	var login outgoing.Login
	res, err := login.Send(func() (*http.Response, error) { return a.attempt(ctx, &login, body) })
	if err != nil {
		return fmt.Errorf("post alert: %w", outgoing.WithoutURL(err))
	}
	defer res.Body.Close()
	if _, err := io.CopyN(io.Discard, res.Body, 64<<10); err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("post alert: %w", err)
	}
	if res.StatusCode < 200 || res.StatusCode > 299 {
		return login.Explain(fmt.Errorf("post alert: the server answered %s", res.Status))
	}
	return nil
}

// attempt signs a notice, and sends it once.
func (a *Alert) attempt(ctx context.Context, login *outgoing.Login, body []byte) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, login.URL(a.cfg.URL, a.cfg.RenewableURL), bytes.NewReader(body))
	if err != nil {
		return nil, errors.New("the alert's url is not valid") // it may hold a secret
	}
	timestamp := strconv.FormatInt(time.Now().Unix(), 10)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("User-Agent", "lanternist")
	req.Header.Set(HeaderTimestamp, timestamp)
	req.Header.Set(HeaderSignature, SignNotice(login.Text(a.cfg.Secret, a.cfg.RenewableSecret), timestamp, body))
	return a.client.Do(req)
}
