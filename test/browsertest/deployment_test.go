package browsertest

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/openapitest"
)

const (
	token  = "token-of-the-console-tests"
	prefix = "/lanternist"
	// markup would add an element, which every inspection looks for, and would violate the security policy.
	markup = `<img class=injected src=x onerror=alert(1)>`
)

// deployment is the shop with its daemon, behind a proxy that passes only the paths under http.prefix.
type deployment struct {
	db        *devstack.Database
	dir       string
	url       string                               // of the proxy, with the prefix
	direct    string                               // of the daemon
	requests  atomic.Int64                         // that the proxy has passed
	answer    atomic.Int64                         // the status with which the relay's webhook answers
	delivered atomic.Int64                         // events that the webhook has accepted
	described atomic.Pointer[openapitest.Document] // against which the proxy checks answers, once the daemon is ready
	disturbed atomic.Pointer[disturbance]
	// start runs the daemon until stop is called or the test ends. It returns when the daemon is ready.
	start, stop func()
}

func deploy(t *testing.T, size shop.Size) *deployment { return deployWith(t, size, "", "", nil) }

// deployWith adds keys of the section source, the tables that sql creates, and views by their names, to the shop.
func deployWith(t *testing.T, size shop.Size, source, sql string, views map[string]string) *deployment {
	d := &deployment{db: devstack.Postgres(t), dir: t.TempDir()}
	conn := d.db.Conn(t.Context())
	must(t, shop.CreateProcesses(t.Context(), conn))
	must(t, shop.Create(t.Context(), conn, size))
	_, err := conn.Exec(t.Context(), sql)
	must(t, err)
	d.answer.Store(http.StatusOK)
	webhook := httptest.NewServer(http.HandlerFunc(d.receive))
	t.Cleanup(webhook.Close)
	cfg := d.configure(t, source, webhook.URL)
	for name, text := range views {
		must(t, os.WriteFile(filepath.Join(d.dir, "views", name+".yaml"), []byte(text), 0o644))
	}
	d.startProxy(t, cfg.HTTP.Listen)
	d.serve(t, cfg)
	_, text := d.send(t, http.MethodGet, "/openapi.json", nil)
	described, err := openapitest.Parse([]byte(text))
	must(t, err)
	d.described.Store(described)
	return d
}

// serve runs the daemon until the test ends, and returns when it is ready.
func (d *deployment) serve(t *testing.T, cfg *config.Config) {
	d.start = func() { d.serve(t, cfg) }
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan struct{})
	var served error
	log := slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelError}))
	go func() {
		defer close(ended)
		served = daemon.Serve(ctx, cfg, log, daemon.Options{})
	}()
	d.stop = sync.OnceFunc(func() {
		stop()
		<-ended
		must(t, served)
	})
	t.Cleanup(d.stop)
	d.direct = "http://" + cfg.HTTP.Listen
	must(t, harness.API{URL: d.direct + prefix, Credential: token, Ended: ended}.Await(t.Context(), harness.Working, 3*patience))
}

func (d *deployment) receive(w http.ResponseWriter, _ *http.Request) {
	if status := int(d.answer.Load()); status != http.StatusOK {
		http.Error(w, "no such warehouse: "+markup, status)
		return
	}
	d.delivered.Add(1)
}

func (d *deployment) configure(t *testing.T, source, webhook string) *config.Config {
	must(t, os.CopyFS(filepath.Join(d.dir, "events"), shop.Events()))
	must(t, os.CopyFS(d.dir, os.DirFS("testdata/shop")))
	must(t, os.Mkdir(filepath.Join(d.dir, "views"), 0o755))
	for _, view := range shop.Views() {
		must(t, os.WriteFile(filepath.Join(d.dir, "views", view+".yaml"), shop.Definition(view), 0o644))
	}
	must(t, os.Mkdir(filepath.Join(d.dir, "processes"), 0o755))
	for _, process := range shop.Processes() {
		must(t, os.WriteFile(filepath.Join(d.dir, "processes", process+".yaml"), shop.Process(process), 0o644))
	}
	partners := httptest.NewServer(&shop.Partners{LeaveOpen: true})
	t.Cleanup(partners.Close)
	for name, value := range map[string]string{
		"URL": d.db.URL(), "NAME": d.db.Name(), "LISTEN": harness.Address(t), "TOKEN": token, "WEBHOOK": webhook,
		"PARTNERS": partners.URL, "KEY": base64.StdEncoding.EncodeToString(bytes.Repeat([]byte("test"), 8)),
	} {
		t.Setenv("SHOP_"+name, value)
	}
	file := filepath.Join(d.dir, "lanternist.yaml")
	text, err := os.ReadFile(file)
	must(t, err)
	must(t, os.WriteFile(file, bytes.Replace(text, []byte("source: {"), []byte("source: {"+source), 1), 0o644))
	cfg, err := config.Load(file)
	must(t, err)
	return cfg
}

func (d *deployment) startProxy(t *testing.T, daemon string) {
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: daemon})
	proxy.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError) // the page cancels requests
	proxy.ModifyResponse = func(answer *http.Response) error {
		if described := d.described.Load(); described != nil {
			if err := described.Check(answer, prefix); err != nil {
				t.Errorf("the answer differs from /openapi.json: %v", err)
			}
		}
		return nil
	}
	mux := http.NewServeMux()
	mux.HandleFunc(prefix+"/", func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != prefix+"/v1/views" && r.URL.Path != prefix+"/v1/processes" { // which are read rarely, at any time
			d.requests.Add(1)
		}
		d.disturbing(proxy).ServeHTTP(w, r)
	})
	if dir := os.Getenv("LANTERNIST_CONSOLE_FILES"); dir != "" {
		mux.Handle(prefix+"/ui/", http.StripPrefix(prefix+"/ui/", http.FileServer(http.Dir(dir))))
		mux.Handle(prefix+"/ui/settings.json", proxy)
	}
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	d.url = server.URL + prefix
}

// send makes a request with the token.
func (d *deployment) send(t *testing.T, method, path string, body object) (status int, answer string) {
	t.Helper()
	var text string
	if body != nil {
		text = asJSON(body)
	}
	request, err := http.NewRequest(method, d.url+path, strings.NewReader(text))
	must(t, err)
	request.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}}
	response, err := http.DefaultClient.Do(request)
	must(t, err)
	defer response.Body.Close()
	data, err := io.ReadAll(response.Body)
	must(t, err)
	return response.StatusCode, string(data)
}

// commit runs statements in one transaction, and waits until order_summary reflects them.
func (u *user) commit(sql string) {
	u.Helper()
	conn := u.db.Conn(u.Context())
	defer conn.Close(u.Context())
	_, err := conn.Exec(u.Context(), "SET synchronous_commit = on; "+sql)
	must(u.T, err)
	var position string
	must(u.T, conn.QueryRow(u.Context(), "SELECT pg_current_wal_flush_lsn()::text").Scan(&position))
	u.awaitAnswer("/v1/views/order_summary/search?size=0&after="+position, "total")
}

// awaitAnswer waits until a path of the API answers 200 with a text.
func (u *user) awaitAnswer(path, text string) {
	u.Helper()
	devstack.Eventually(u, patience, func() error {
		if status, body := u.send(u.T, http.MethodGet, path, nil); status != http.StatusOK || !strings.Contains(body, text) {
			return fmt.Errorf("%s: %d %.500s; want %s", path, status, body, text)
		}
		return nil
	})
}
