package node

import (
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/views"
)

// accessLapse is how long a node admits callers without having seen the cluster's state. A key may have been revoked
// meanwhile. It is long enough for most failovers of the state's database.
const accessLapse = time.Minute

// The reasons why a node admits only http.token.
var (
	errAccessUnknown = errors.New("the node has not read the access settings of the cluster yet")
	errAccessLapsed  = fmt.Errorf("the node has not reached the state of the cluster for %v, so its keys may be outdated", accessLapse)
	errAccessDiffers = errors.New("the node's access section differs from that of the cluster; give it the leader's files, or apply its own")
)

// nodeAccess keeps the access control of a node equal to the cluster's. Rules come from the stored view files. Keys and
// issuers come from the node's files, and are valid only while these match the stored digest. It is safe for concurrent
// use.
type nodeAccess struct {
	*callers.Control
	settings func() *settingsState
	log      *slog.Logger

	following sync.Mutex
	target    *shared.Target // whose rules are in force
	own       *config.Access // the section of the node's settings
	digest    string         // of own
	refusal   error          // nil while the keys of own are valid
	confirmed time.Time      // when the settings were last known to be current
	lapse     *time.Timer    // nil before the first confirmation
}

// newNodeAccess returns the access control of a node that has not read the stored settings yet.
func newNodeAccess(control *callers.Control, settings func() *settingsState, log *slog.Logger) *nodeAccess {
	a := &nodeAccess{Control: control, settings: settings, log: log, refusal: errAccessUnknown}
	if a.Authority() != nil {
		a.Authority().Suspend(a.refusal)
	}
	return a
}

// confirm records that the settings were current at a time.
func (a *nodeAccess) confirm(at time.Time) {
	a.following.Lock()
	if a.lapse != nil {
		a.lapse.Stop()
	}
	a.confirmed, a.lapse = at, time.AfterFunc(time.Until(at.Add(accessLapse)), a.follow)
	a.following.Unlock()
	a.follow()
}

// close stops the timer. confirm must not be called after it.
func (a *nodeAccess) close() error {
	a.following.Lock()
	defer a.following.Unlock()
	if a.lapse != nil {
		a.lapse.Stop()
	}
	return nil
}

// follow puts the present settings in force.
func (a *nodeAccess) follow() {
	a.following.Lock()
	defer a.following.Unlock()
	now := a.settings()
	if target := now.stored.Target; target != nil && target != a.target {
		defs := a.definitionsOf(target)
		a.Together(func() {
			a.SetRules(defs, target.StandIns)
			a.followCallers(now)
		})
		a.target = target
		return
	}
	a.followCallers(now)
}

// followCallers puts the node's keys and issuers in force, or suspends them.
func (a *nodeAccess) followCallers(now *settingsState) {
	changed := now.cfg.Access != a.own
	if changed {
		a.own, a.digest = now.cfg.Access, shared.AccessDigest(now.cfg.Access)
	}
	was := a.refusal
	a.refusal = a.reasonToRefuse(now)
	switch {
	case a.Authority() == nil, !changed && errors.Is(a.refusal, was):
	case a.refusal != nil:
		a.Authority().Suspend(a.refusal)
		a.log.Warn("keys and JWTs are answered with 503", "why", a.refusal.Error())
	default:
		if err := a.SetCallers(a.own); err != nil {
			a.log.Error("keys and JWTs are answered with 503", "error", err)
		} else if was != nil && !errors.Is(was, errAccessUnknown) {
			a.log.Info("keys and JWTs are accepted again")
		}
	}
}

// definitionsOf returns the views of a stored target. If a file cannot be read, it returns none, so no view has rules.
func (a *nodeAccess) definitionsOf(target *shared.Target) []*views.Definition {
	defs, err := target.Definitions()
	if err != nil {
		a.log.Error("rules of the stored views not read; restricted callers see no view on this node", "error", err)
		return nil
	}
	return defs
}

func (a *nodeAccess) reasonToRefuse(now *settingsState) error {
	switch {
	case a.confirmed.IsZero():
		return errAccessUnknown
	case now.stored.Digest != nil && now.stored.Digest[shared.SectionAccess] != a.digest:
		return errAccessDiffers
	case time.Since(a.confirmed) >= accessLapse:
		return errAccessLapsed
	}
	return nil
}

// differs returns a message while the node's access section is not the cluster's, or "".
func (a *nodeAccess) differs() string {
	a.following.Lock()
	defer a.following.Unlock()
	if errors.Is(a.refusal, errAccessDiffers) {
		return a.refusal.Error()
	}
	return ""
}
