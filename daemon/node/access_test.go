package node

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/httpapi/access"
)

const (
	viewWithoutRules = "view: orders\nfrom: public.orders\nfields: {id: , note: }\ncache: {}\n"
	viewWithRules    = viewWithoutRules + "access: [{rule: owner, rows: {id: user.id}, fields: all}]\n"
)

// configWithKey returns a configuration that has one key with a text.
func configWithKey(t *testing.T, key string) *config.Config {
	t.Helper()
	text := "source: {url: 'postgres://source.invalid/shop', tables: [public.orders]}\nviews: [views/*.yaml]\n" +
		"access:\n  keys: {mailer: {sha256: [" + access.HashOf(key).String() + "], scopes: [admin]}}\n" +
		"  issuers: {shop: {issuer: shop, audience: api, secret: '${SECRET}', claims: {id: jwt.oid}}}\n"
	cfg, err := config.Parse("l.yaml", []byte(text), func(name string) (string, bool) { return strings.Repeat(name, 8), true })
	if err != nil {
		t.Fatal(err)
	}
	return cfg
}

func TestNodeFollowsAccessOfCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		own, rotated := configWithKey(t, "one"), configWithKey(t, "two")
		stored := func(cfg *config.Config, view string) shared.Config {
			return shared.Config{
				Target: &shared.Target{Files: []shared.File{{Name: "orders.yaml", Text: view}}},
				Digest: shared.Digest{shared.SectionAccess: shared.AccessDigest(cfg.Access)},
			}
		}
		control, err := callers.NewControl(own, daemon.Quiet)
		if err != nil {
			t.Fatal(err)
		}
		s := &nodeSettings{}
		s.now.Store(&settingsState{cfg: own})
		s.access = newNodeAccess(control, s.get, daemon.Quiet)
		defer s.access.close()
		want := func(when, key string, refusal error, hasRules bool) {
			t.Helper()
			_, err := control.Authority().Authenticate(t.Context(), key)
			if got := control.RulesOf("orders") != nil; !errors.Is(err, refusal) || got != hasRules {
				t.Errorf("%s: key %s gets %v, and the view has rules: %v; want %v and %v", when, key, err, got, refusal, hasRules)
			}
			if differs := s.access.differs() != ""; differs != errors.Is(refusal, errAccessDiffers) {
				t.Errorf("%s: the node reports a difference: %v", when, differs)
			}
		}
		want("at the start", "one", errAccessUnknown, false)
		s.update(func(next *settingsState) { next.stored = stored(own, viewWithRules) })
		s.access.confirm(time.Now())
		want("with the cluster's settings", "one", nil, true)

		<-time.After(accessLapse + time.Second)
		want("without the state", "one", errAccessLapsed, true)
		s.access.confirm(time.Now())
		want("with the state again", "one", nil, true)

		s.update(func(next *settingsState) { next.stored = stored(rotated, viewWithoutRules) })
		want("with outdated files", "one", errAccessDiffers, false)
		s.update(func(next *settingsState) { next.cfg, next.stored = rotated, stored(rotated, viewWithRules) })
		want("with new files", "two", nil, true)
		if _, err := control.Authority().Authenticate(t.Context(), "one"); err == nil {
			t.Error("the revoked key is valid")
		}
		changed := control.Authority().Changed()
		s.update(func(next *settingsState) { next.stored = stored(rotated, viewWithRules+"unknown: setting\n") })
		want("with a view file of a later version", "two", nil, false)
		select {
		case <-changed:
		default:
			t.Error("open streams do not learn that only the rules have changed")
		}
	})
}

// TestOpenNodeDoesNotReadProtectedSinks covers a node that was started before the cluster got its access section.
func TestOpenNodeDoesNotReadProtectedSinks(t *testing.T) {
	s := &settingsState{cfg: &config.Config{}, digest: shared.Digest{}, stored: shared.Config{Digest: shared.Digest{shared.SectionAccess: "any"}}}
	if s.mayRead() {
		t.Error("a node without a token reads the sinks")
	}
	if s.cfg.HTTP.Token = config.NewSecret("token"); !s.mayRead() {
		t.Error("a node with a token does not read the sinks")
	}
}
