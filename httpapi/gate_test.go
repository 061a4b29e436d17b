package httpapi

import (
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/queue"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/disk"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/test/accesstest"
	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/test/openapitest"
	"github.com/lanternist/lanternist/views/query"
)

// guarded is a world with the section access.
type guarded struct {
	*world
	keys accesstest.Keys
	log  accesstest.Log
}

func newGuarded(t *testing.T, level slog.Level, change func(*route.Config), more ...func(*Parts)) *guarded {
	t.Helper()
	g := &guarded{world: &world{
		t: t, source: &apitest.Source{}, cache: apitest.NewProjector("orders.cache"), search: apitest.NewProjector("orders.search"),
		docs: &apitest.Documents{OnGet: anything}, index: &apitest.Searcher{},
	}}
	cfg, parts := route.Config{Epoch: epoch, Token: accesstest.Secret + accesstest.Token, Access: &g.keys, Wait: longWait}, g.parts()
	if change != nil {
		change(&cfg)
	}
	for _, c := range more {
		c(&parts)
	}
	var err error
	g.server, err = New(cfg, parts, g.log.Logger(level))
	must(t, err)
	g.http = httptest.NewServer(g.server.Handler())
	client := g.http.Client()
	direct := client.Transport
	client.Transport = &openapitest.Transport{Next: direct, Document: describedAPI(t, parts), Prefix: cfg.Prefix, Report: t.Error}
	t.Cleanup(func() {
		client.Transport = direct
		g.http.Close()
		g.server.jobs.stop()
	})
	return g
}

// sentBy returns the header of a caller, and more headers.
func sentBy(caller string, more ...string) []string {
	return append([]string{"Authorization", accesstest.Authorization(caller)}, more...)
}

// shows checks that the body has a text, and lacks the others.
func (r reply) shows(t *testing.T, text string, hidden ...string) reply {
	t.Helper()
	if body := string(r.body); !strings.Contains(body, text) || slices.ContainsFunc(hidden, func(s string) bool { return strings.Contains(body, s) }) {
		t.Errorf("%s: want %q and none of %q: %.2000s", r.Request.URL, text, hidden, body)
	}
	return r
}

func TestCredentialsAreChecked(t *testing.T) {
	g := newGuarded(t, slog.LevelDebug, func(cfg *route.Config) { cfg.Token, cfg.Listen = "", ":8080" }, func(parts *Parts) {
		parts.Views[1].Definition = apitest.Compile(t, strings.Replace(apitest.SearchedYAML, "searched", "payroll", 1))
	})
	for _, header := range []string{"", "Bearer", "Bearer  ", "Basic " + accesstest.Secret + "admin", accesstest.Secret + "admin", accesstest.Authorization(accesstest.Token)} {
		if got := g.get("/v1/status", "Authorization", header).want(t, 401); !got.Close {
			t.Errorf("the connection stays open after %q", header)
		}
	}
	g.get("/v1/status", sentBy(accesstest.Wrong)...).want(t, 401).shows(t, "the key is not known", "operator").
		header(t, "WWW-Authenticate", `Bearer realm="lanternist", error="invalid_token"`)
	g.get("/v1/status", sentBy(accesstest.Unknown)...).want(t, 503).shows(t, "cannot be checked", "issuer.internal").header(t, "Retry-After", "1")
	g.get("/healthz", sentBy(accesstest.Unknown)...).want(t, 200)
	g.get("/v1/status", "Authorization", "bearer "+accesstest.Secret+"monitor").want(t, 200)
	g.get("/v1/nothing").want(t, 401)
	g.get("/v1/nothing", sentBy("locks")...).want(t, 404)
	g.do(http.MethodPut, "/v1/status", sentBy("locks")...).want(t, 405)
	g.get("/v1/views/orders/../../status", sentBy("read:orders")...).want(t, 403) // after a redirect
	g.get("/v1/views/absent/1", sentBy("read:orders")...).want(t, 403).shows(t, "needs the scope read:absent;")
	g.get("/ui/settings.json").want(t, 200).shows(t, `"needsToken":true`)
	g.get("/openapi.json", sentBy(accesstest.Claims)...).want(t, 200).shows(t, `"securitySchemes"`, "payroll")
	g.get("/metrics", sentBy("monitor")...).want(t, 200).shows(t, `route="GET /v1/status",status="200"`).shows(t, `route="GET /v1/status",status="403"`)
	if logged := g.log.Take(); !strings.Contains(logged, "for the operator") || !strings.Contains(logged, "issuer.internal") || strings.Contains(logged, accesstest.Secret) {
		t.Errorf("the log must have the details, and no credential:\n%s", logged)
	}

	r, answer := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://api.example.com/v1/whoami", nil), httptest.NewRecorder()
	r.Header.Set("Authorization", accesstest.Authorization("locks"))
	if g.server.Handler().ServeHTTP(answer, r); answer.Code != http.StatusOK {
		t.Errorf("by another name than localhost: %d", answer.Code)
	}
	_, err := OpenPort(t.Context(), route.Config{Listen: "127.0.0.1:0", Access: &g.keys}, &idleNode{}, prometheus.NewRegistry(), quiet)
	if err == nil || !strings.Contains(err.Error(), "http.token") {
		t.Errorf("a node without a token: %v", err)
	}
}

func TestWhoami(t *testing.T) {
	g := newGuarded(t, slog.LevelError, nil)
	const token = `{"name":"token","restricted":false,"scopes":["admin"]}`
	newWorld(t, nil).get(route.WhoamiPath).want(t, 200).shows(t, token)
	g.get(route.WhoamiPath, sentBy(accesstest.Token)...).want(t, 200).shows(t, token).header(t, "Cache-Control", "no-store")
	g.get(route.WhoamiPath, sentBy("locks+read:orders")...).want(t, 200).shows(t, `"scopes":["locks","read:orders"]}`)
	g.keys.Edit(func(p *access.Principal) error { p.Expires = time.Date(2100, 1, 2, 0, 0, 0, 0, time.UTC); return nil })
	g.get(route.WhoamiPath, sentBy(accesstest.Claims)...).want(t, 200).
		shows(t, `{"name":"claims","issuer":"shop","restricted":true,"scopes":[],"claims":{"tenant":"acme"},"expires":"2100-01-02T00:00:00Z"}`)
}

func TestReasonsNeedMonitor(t *testing.T) {
	g := newGuarded(t, slog.LevelError, func(cfg *route.Config) { cfg.Token, cfg.Listen = "", "127.0.0.1:0" },
		func(parts *Parts) { parts.Disks = func() []disk.Waiting { return []disk.Waiting{{Store: "journal"}} } })
	g.cache.Reported.State = projectors.StateStopped
	for _, caller := range []string{accesstest.None, accesstest.Claims, "read:searched"} {
		g.get(route.ReadyPath, sentBy(caller)...).want(t, 503).shows(t, "not ready", "orders")
		g.get(route.HealthPath, sentBy(caller)...).want(t, 200).shows(t, "waiting for a disk", "journal")
	}
	g.get(route.ReadyPath, sentBy("monitor")...).want(t, 503).shows(t, "orders.cache")
	g.get(route.HealthPath, sentBy("monitor")...).want(t, 200).shows(t, "journal")

	e, err := Enter(t.Context(), *g.server.cfg, quiet)
	must(t, err)
	defer func() { must(t, e.Close()) }()
	e.Report("it waits for pid 42")
	starting := &world{t: t, http: httptest.NewServer(e.http.Handler)}
	defer starting.http.Close()
	starting.get(route.ReadyPath).want(t, 503).shows(t, "starting", "pid 42")
	starting.get("/v1/views/orders/1", sentBy("read")...).want(t, 503).shows(t, "starting", "pid 42")
	starting.get("/v1/views/orders/1", sentBy("read+monitor")...).want(t, 503).shows(t, "pid 42")
	starting.get(route.WhoamiPath, sentBy("read")...).want(t, 200).shows(t, `"scopes":["read"]`)
	starting.get("/ui/settings.json").want(t, 200).shows(t, `"needsToken":true`)
}

func TestPagesOfUsersReadEveryAnswer(t *testing.T) {
	const page = "https://shop.example.com"
	g := newGuarded(t, slog.LevelError, func(cfg *route.Config) { cfg.CORS = []string{page} })
	g.keys.Edit(func(p *access.Principal) error { p.Limits = access.Limits{Rate: 0.001, Burst: 1}; return nil })
	allowed := g.do(http.MethodOptions, "/v1/views/orders/1", "Origin", page, "Access-Control-Request-Method", "GET").want(t, 204).Header
	if got := allowed.Get("Access-Control-Allow-Headers"); !strings.Contains(got, "Authorization") || !strings.Contains(got, "If-None-Match") {
		t.Errorf("a page may send %s", got)
	}
	for _, c := range []struct {
		caller string
		status int
	}{{accesstest.Wrong, 401}, {"locks", 403}, {accesstest.Unknown, 503}, {"read", 200}, {"read", 429}} {
		got := g.get("/v1/views/orders/1", sentBy(c.caller, "Origin", page)...).want(t, c.status).header(t, "Access-Control-Allow-Origin", page)
		for _, name := range []string{"ETag", "Lanternist-Position", "Retry-After"} {
			if !strings.Contains(got.Header.Get("Access-Control-Expose-Headers"), name) {
				t.Errorf("a page cannot read %s of %d", name, c.status)
			}
		}
	}
}

func TestCallersAreLimited(t *testing.T) {
	g := newGuarded(t, slog.LevelError, nil)
	g.keys.Edit(func(p *access.Principal) error { p.Limits = access.Limits{Rate: 0.001, Burst: 56}; return nil })
	for key, path := range map[string]string{"read": "/1/history?", "read:orders": "/1/diff?", "read+locks": "/1?as_of=0/0&"} {
		caller := sentBy(key) // it spends 0, 50, 5 and 1
		g.get("/v1/status", caller...).want(t, 403)
		g.get("/v1/views/orders"+path+"typo=1", caller...).want(t, 422)
		g.get("/v1/views/orders/search?typo=1", caller...).want(t, 422)
		g.get("/v1/views/orders/1", caller...).want(t, 200)
		if after, err := strconv.Atoi(g.get("/v1/views/orders/1", caller...).want(t, 429).Header.Get("Retry-After")); err != nil || after < 2 {
			t.Errorf("Retry-After is %d: %v", after, err)
		}
		g.get(route.HealthPath, caller...).want(t, 200)
	}

	g.keys.Edit(func(p *access.Principal) error { p.Limits = access.Limits{Concurrent: 1}; return nil })
	g.docs.OnGet = func(id string) (query.Document, error) {
		if got := g.get(route.WhoamiPath, sentBy("read")...); got.StatusCode != http.StatusTooManyRequests {
			t.Errorf("a second request at once: %d", got.StatusCode)
		}
		return anything(id)
	}
	g.get("/v1/views/orders/1", sentBy("read")...).want(t, 200)
	g.get(route.WhoamiPath, sentBy("read")...).want(t, 200)
}

func TestAuditRecords(t *testing.T) {
	g := newGuarded(t, slog.LevelError, nil)
	g.get("/v1/views/orders/1", sentBy("admin")...).want(t, 200)
	g.get("/v1/status", sentBy("admin")...).want(t, 200)
	g.get("/v1/deadletters?reason=private", sentBy("inspect")...).want(t, 200)
	g.send(http.MethodPost, "/v1/erasures?kind=customer&id=private", "private", sentBy(accesstest.Token)...).want(t, 501)
	g.get("/v1/views/orders/a%0Ab/sources", sentBy(accesstest.Claims)...).want(t, 403)
	g.get("/v1/status?key=private", sentBy(accesstest.Wrong)...).want(t, 401)
	g.send(http.MethodPost, "/v1/streams", `{"appends": [{"stream": "b-1", "events": [{"type": "private"}]}]}`, sentBy("append:a")...).want(t, 403)
	want := `phase=end principal=inspect address=127.0.0.1 operation="GET /v1/deadletters" path=/v1/deadletters status=200
phase=begin principal=token address=127.0.0.1 operation="POST /v1/erasures" path=/v1/erasures
phase=end principal=token address=127.0.0.1 operation="POST /v1/erasures" path=/v1/erasures status=501
phase=refused principal=claims issuer=shop address=127.0.0.1 operation="GET /v1/views/{view}/{id}/sources" path=/v1/views/orders/a%0Ab/sources status=403 reason="missing scope"
phase=refused address=127.0.0.1 operation=GET path=/v1/status status=401 reason="the key is not known: for the operator"
phase=refused principal=append:a address=127.0.0.1 operation="POST /v1/streams" path=/v1/streams status=403 reason="refused by the route"`
	if got := strings.ReplaceAll(g.log.Take(), "level=INFO msg=audit ", ""); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestStreamEndsWithItsPermission(t *testing.T) {
	g := newGuarded(t, slog.LevelError, nil)
	for name, edit := range map[string]func(*access.Principal) error{
		"removed":  func(*access.Principal) error { return &access.Refusal{Reason: "removed"} },
		"narrowed": func(p *access.Principal) error { p.Scopes = []access.Scope{access.Locks}; return nil },
		"expired":  func(p *access.Principal) error { p.Expires = time.Now().Add(10 * time.Millisecond); return nil },
	} {
		for _, path := range []string{"/v1/events/stream", "/v1/status/stream"} {
			g.keys.Edit(nil)
			g.server.live.publish(nil)
			req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, g.http.URL+path, nil)
			must(t, err)
			req.Header.Set("Authorization", accesstest.Authorization("inspect+monitor"))
			res, err := (&http.Client{Transport: g.http.Client().Transport, Timeout: time.Minute}).Do(req)
			must(t, err)
			g.keys.Edit(edit)
			if _, err := io.Copy(io.Discard, res.Body); err != nil || res.StatusCode != http.StatusOK {
				t.Errorf("%s with a key that is %s: %d, %v", path, name, res.StatusCode, err)
			}
			res.Body.Close()
		}
	}
}

func TestKeysLearnNoOtherNames(t *testing.T) {
	registry, err := contracts.Load(contracts.Config{})
	must(t, err)
	set, err := consumers.New(map[string]consumers.Config{"billing": {}}, registry)
	must(t, err)
	var queues Queues
	g := newGuarded(t, slog.LevelError, nil, func(parts *Parts) {
		parts.Consumers, parts.Schemas, parts.Objects = set, namedSchemas{}, func() Objects { return Objects{Queues: queues} }
	})
	billing, err := set.Get("billing")
	must(t, err)
	q, err := queue.Open(t.Context(), queue.Config{Consumer: billing}, queue.Parts{Journal: g.journal, Control: g.control, Letters: g.letters, Now: time.Now}, quiet)
	must(t, err)
	defer q.Close()
	queues = Queues{q}
	g.do(http.MethodPost, "/v1/queues/billin/pull", sentBy("queue:billin")...).want(t, 404).shows(t, "no queue", "billing")
	g.do(http.MethodPost, "/v1/queues/billin/pull", sentBy("admin")...).want(t, 404).shows(t, "billing")
	g.get("/v1/events?consumer=billing&table=sales.cart", sentBy("events:billing")...).want(t, 200).shows(t, "events", "sales.carts")
	g.get("/v1/events?consumer=billing&table=sales.cart", sentBy("inspect")...).want(t, 422).shows(t, "sales.carts")
	g.get("/v1/events?consumer=billin", sentBy("events:billin")...).want(t, 422).shows(t, "no such consumer", "billing")
	g.get("/v1/events?consumer=billin", sentBy("inspect")...).want(t, 422).shows(t, "billing")
	g.get("/v1/views", sentBy("read:orders")...).want(t, 200).shows(t, "orders", "searched")
	g.get("/v1/views/absent/1", sentBy("read:absent")...).want(t, 404).shows(t, "absent", "orders")
	g.send(http.MethodPost, "/v1/streams/a-1?project=absent", `{"events": [{"type": "a"}]}`, sentBy("append:a+read:absent")...).want(t, 404).shows(t, "absent", "orders")
}

func TestMetadataGetsTheKey(t *testing.T) {
	for given, want := range map[string]string{
		``:                       `{"lanternist.key":"mailer"}`,
		`null`:                   `{"lanternist.key":"mailer"}`,
		`{"n":9007199254740993}`: `{"lanternist.key":"mailer","n":9007199254740993}`,
		`[1]`:                    `{"lanternist.key":"mailer","metadata":[1]}`,
		`{"lanternist.key":"admin","Lanternist.Key":"admin"}`: `{"lanternist.key":"mailer"}`,
	} {
		if got, err := withKey(json.RawMessage(given), "mailer"); err != nil || string(got) != want {
			t.Errorf("%s becomes %s, want %s: %v", given, got, want, err)
		}
	}
}

func TestAppendsWithKeys(t *testing.T) {
	t.Parallel()
	store := newEventStore(t)
	g := newGuarded(t, slog.LevelError, nil, func(parts *Parts) { parts.EventStore = store })
	const (
		one  = `{"events": [{"type": "a", "event_id": "0b6a5b5e-6ac1-4d0c-8d5d-3a1f7c1d5c11", "metadata": {"lanternist.key": "admin"}}]}`
		both = `{"appends": [{"stream": "order-2", "events": [{"type": "a"}]}, {"stream": "user-2", "events": [{"type": "a"}]}]}`
	)
	g.send(http.MethodPost, "/v1/streams/order-1?project=orders", one, sentBy("append:order")...).want(t, 403).shows(t, "read:orders")
	g.send(http.MethodPost, "/v1/streams", both, sentBy("append:order")...).want(t, 403).shows(t, "append:user")
	g.get("/v1/streams?category=order", sentBy("inspect")...).want(t, 200).shows(t, "events", "order-")
	for range 2 { // a repeated request is stored once
		g.send(http.MethodPost, "/v1/streams/order-1", one, sentBy("append:order")...).want(t, 200).shows(t, `"version":1`)
	}
	g.send(http.MethodPost, "/v1/streams", both, sentBy("append:order+append:user")...).want(t, 200)
	g.get("/v1/streams/order-1", sentBy("inspect")...).want(t, 200).shows(t, `"lanternist.key":"append:order"`, "admin")
	g.get("/v1/streams/user-2", sentBy("inspect")...).want(t, 200).shows(t, `"lanternist.key":"append:order+append:user"`)

	open := newWorld(t, func(_ *route.Config, parts *Parts) { parts.EventStore = store })
	open.post("/v1/streams/order-3", `{"events": [{"type": "a"}]}`).want(t, 200)
	open.get("/v1/streams/order-3").want(t, 200).shows(t, "order-3", keyMember)
}
