package deadletter

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/store/control"
)

// An Alert sends a signed notice to a webhook when a projector has too many dead letters, or too old ones. It sends
// another one when that is over.
//
// Invariants: pending notices and raised alerts are in the control store, so that a restart repeats no alert and
// forgets none. A notice is sent until the receiver accepts it, and those of a projector are sent in order. The
// processing of changes never waits for a notice. A notice may come twice, with the same id, when the process ends
// before it has recorded the answer.

// AlertConfig has the thresholds of alerts, and where notices are sent.
type AlertConfig struct {
	// URL is posted to. Required.
	URL string
	// Secret is the key of the signature. Required.
	Secret string
	// Depth is how many letters of a projector are too many. 0 disables this threshold. Depth or Age is required.
	Depth int
	// Age is how old a projector's oldest letter may be. 0 disables this threshold.
	Age time.Duration
	// Every is how often the letters are checked. Default 5s.
	Every time.Duration
	// Timeout bounds one attempt. Default 10s.
	Timeout time.Duration
	// Backoff spaces attempts that failed. Default 1s to 5m.
	Backoff backoff.Config
	// CAFile is a PEM file with the authority that signed the receiver's certificate. Default the system's.
	CAFile string
	// RenewableURL and RenewableSecret are read again when the receiver refuses a notice with 401 or 403. Default none.
	RenewableURL, RenewableSecret *secret.Value
}

func (c AlertConfig) withDefaults() AlertConfig {
	c.Every = cmp.Or(c.Every, 5*time.Second)
	c.Timeout = cmp.Or(c.Timeout, 10*time.Second)
	if c.Backoff == (backoff.Config{}) {
		c.Backoff = backoff.Config{Min: time.Second, Max: 5 * time.Minute}
	}
	return c
}

// AlertSource is what an Alert needs of a *deadletter.Store.
type AlertSource interface {
	Depths(ctx context.Context) ([]Depth, error)
}

// Alert watches the letters. Run does so; AlertStatus may be called at any time.
type Alert struct {
	cfg     AlertConfig
	letters AlertSource
	control control.Store
	client  *http.Client
	log     *slog.Logger

	records map[string]*record // by projector; of Run's goroutine
	waits   backoff.Backoff
	next    time.Time // when to try to send again

	mu     sync.Mutex
	status AlertStatus
}

// AlertStatus has the raised alerts, and the notices that have not been delivered.
type AlertStatus struct {
	Raised  []string `json:"raised" doc:"Projectors with too many, or too old, dead letters."`
	Pending int      `json:"pending" doc:"Notices that have not been delivered yet."`
	Error   string   `json:"error,omitempty" doc:"Why the last delivery failed."`
}

// NewAlert makes an alert. It does no I/O.
func NewAlert(cfg AlertConfig, letters AlertSource, store control.Store, log *slog.Logger) (*Alert, error) {
	switch {
	case cfg.URL == "":
		return nil, errors.New("alert of dead letters: there is no url")
	case cfg.Secret == "":
		return nil, errors.New("alert of dead letters: there is no secret to sign with")
	case cfg.Depth <= 0 && cfg.Age <= 0:
		return nil, errors.New("alert of dead letters: set depth or age")
	}
	cfg = cfg.withDefaults()
	a := &Alert{
		cfg: cfg, letters: letters, control: store, log: log, records: map[string]*record{}, waits: backoff.New(cfg.Backoff),
		client: outgoing.Options{Timeout: cfg.Timeout}.ClientTrusting(cfg.CAFile),
	}
	return a, nil
}

// Run watches until the context is done, whose cause it returns. What fails is tried again.
func (a *Alert) Run(ctx context.Context) error {
	defer a.client.CloseIdleConnections()
	tick := time.NewTicker(a.cfg.Every)
	defer tick.Stop()
	loaded := false
	for {
		err := error(nil)
		if !loaded {
			err = a.load(ctx)
			loaded = err == nil
		}
		if err == nil {
			err = a.look(ctx)
		}
		if err != nil && ctx.Err() == nil {
			a.log.Warn("dead letters not checked for alerts", "error", err)
		}
		if loaded {
			a.send(ctx)
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-tick.C:
		}
	}
}

// Status returns the current status. It does no I/O.
func (a *Alert) Status() AlertStatus {
	a.mu.Lock()
	defer a.mu.Unlock()
	s := a.status
	s.Raised = append([]string{}, s.Raised...)
	return s
}

// updateStatus updates the status.
func (a *Alert) updateStatus(err error) {
	s := AlertStatus{}
	for _, name := range slices.Sorted(maps.Keys(a.records)) {
		r := a.records[name]
		if r.Raised {
			s.Raised = append(s.Raised, name)
		}
		s.Pending += len(r.Notices)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	switch {
	case err != nil:
		s.Error = err.Error()
	case s.Pending > 0:
		s.Error = a.status.Error
	}
	a.status = s
}

// record is the state of a projector's alert, as the control store has it.
type record struct {
	Projector string   `json:"projector"`
	Raised    bool     `json:"raised"`
	Notices   []Notice `json:"notices,omitempty"` // not taken yet, in order
	Tried     bool     `json:"tried,omitempty"`   // the first of them was sent at least once
}

const recordPrefix = "alerts/deadletters/"

func (a *Alert) load(ctx context.Context) error {
	return jsonrecord.Each(ctx, a.control, recordPrefix, jsonrecord.First, func(_ string, r *record) error {
		a.records[r.Projector] = r
		return nil
	})
}

// save stores a record. It removes the record if the alert is not raised and has no notices.
func (a *Alert) save(ctx context.Context, r record) error {
	key := recordPrefix + r.Projector
	if !r.Raised && len(r.Notices) == 0 {
		if err := a.control.Delete(ctx, key); err != nil {
			return err
		}
		delete(a.records, r.Projector)
		return nil
	}
	if err := jsonrecord.Write(ctx, a.control, key, r); err != nil {
		return err
	}
	a.records[r.Projector] = &r
	return nil
}

// look compares the letters with the thresholds, and stores the notices that are to be sent.
func (a *Alert) look(ctx context.Context) error {
	depths, err := a.letters.Depths(ctx)
	if err != nil {
		return err
	}
	now := time.Now().UTC()
	notices := map[string]*Notice{}
	for name := range a.records {
		notices[name] = a.notice(name, now)
	}
	for _, d := range depths {
		if d.Inactive() {
			continue
		}
		n := notices[d.Projector]
		if n == nil {
			n = a.notice(d.Projector, now)
			notices[d.Projector] = n
		}
		n.add(d)
	}
	var errs []error
	for name, n := range notices {
		r := record{Projector: name}
		if known := a.records[name]; known != nil {
			r = *known
		}
		if over := a.over(n, now); over != r.Raised {
			errs = append(errs, a.save(ctx, r.with(over, *n)))
			a.log.Warn("alert of dead letters", "projector", name, "raised", over, "letters", n.Letters)
		}
	}
	a.updateStatus(nil)
	return errors.Join(errs...)
}

func (a *Alert) notice(projector string, now time.Time) *Notice {
	return &Notice{
		ID: rand.Text(), Projector: projector, Time: now, Classes: map[string]int{},
		Thresholds: Thresholds{Letters: a.cfg.Depth, AgeSeconds: a.cfg.Age.Seconds()},
		Help:       "lanternist deadletters list --projector " + projector,
	}
}

// over reports whether there are too many letters, or too old ones.
func (a *Alert) over(n *Notice, now time.Time) bool {
	if a.cfg.Depth > 0 && n.Letters >= a.cfg.Depth {
		return true
	}
	return a.cfg.Age > 0 && n.Letters > 0 && now.Sub(n.Oldest) >= a.cfg.Age
}

// with returns the record after a threshold was crossed. If the alert is raised again before the notice that it was
// cleared has been sent, neither notice is sent.
func (r record) with(raised bool, n Notice) record {
	r.Raised = raised
	n.Event = AlertCleared
	if raised {
		n.Event = AlertRaised
	}
	r.Notices = slices.Clone(r.Notices)
	if last := len(r.Notices) - 1; raised && last >= 0 && r.Notices[last].Event == AlertCleared && (last > 0 || !r.Tried) {
		r.Notices = r.Notices[:last]
		return r
	}
	r.Notices = append(r.Notices, n)
	return r
}
