package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
)

// items is the view that the backlog changes: the rows of its table, without joins.
var items = itemsOf("items", table)

const (
	statusEvery = 20 * time.Millisecond // pause between two reads of the status; the error of a drain's time
	stopWithin  = 45 * time.Second
)

// daemon is an installation of the daemon, with one view in one sink unless views says otherwise.
type daemon struct {
	*round
	sink string
	dir  string
	base string // URL of the API
	// views is the number of its views. Default: 1.
	views int
	// begins is the text in the log at which the time of measurements begins. Default: streamStarted.
	begins string
	env    []string // further variables of the environment
	key    string   // that reads its status; "" if it needs none

	process *harness.Daemon
	log     *logLines
	dead    bool // it does not run: not started yet, stopped, or ended with an error that was returned
}

// prepareDaemon runs the daemon until it has created its slot, loaded the table and built the view.
func prepareDaemon(sink string) func(context.Context, *round) error {
	return func(ctx context.Context, r *round) error {
		d, err := r.install(ctx, sink, sink, items)
		if err != nil {
			return err
		}
		return d.once(ctx)
	}
}

// once runs the daemon until its view can be read.
func (d *daemon) once(ctx context.Context) error {
	if err := d.startReady(ctx); err != nil {
		return err
	}
	return d.stop()
}

// ready waits until the view can be read.
func (d *daemon) ready(ctx context.Context) error {
	_, err := d.until(ctx, func(s status) bool { return s.Ready })
	return err
}

// measureDaemon starts the daemon again and measures until the whole backlog is in the sink.
func measureDaemon(sink string) func(context.Context, *round) ([]sample, error) {
	return func(ctx context.Context, r *round) (_ []sample, err error) {
		d, err := r.install(ctx, sink, sink, items)
		if err != nil {
			return nil, err
		}
		if sink == sinkElasticsearch {
			if err := settleIndices(ctx, r.stack.Elasticsearch(), r.prefix); err != nil {
				return nil, err
			}
		}
		if err := d.start(ctx); err != nil {
			return nil, err
		}
		defer func() { err = errors.Join(err, d.stop()) }()
		p, s, err := d.drain(ctx, r.backlog.mark, r.backlog.changes)
		if err != nil {
			return nil, err
		}
		out := p.sample(sink, fmt.Sprintf("the daemon, one view; %d rounds, %d writes", s.Projectors[0].Rounds, s.Projectors[0].Batches))
		out.Sink, out.Documents = sink, s.Projectors[0].Documents+s.Projectors[0].Deletes
		return []sample{out}, d.verify(ctx, items)
	}
}

// drain measures a daemon that was just started. The time begins when it requests the stream, and ends when the sink
// has everything before mark.
func (d *daemon) drain(ctx context.Context, mark pglogrepl.LSN, operations int) (p phase, s status, err error) {
	if err := d.follows(ctx); err != nil {
		return p, s, err
	}
	p, err = d.timeWork(operations, func() (err error) {
		s, err = d.reached(ctx, mark)
		return err
	})
	return p, s, err
}

// watch starts to measure the daemon's process.
func (d *daemon) watch() (stopwatch, error) { return watchProcess(d.process.PID()) }

// timeWork measures the daemon's process while work runs.
func (d *daemon) timeWork(operations int, work func() error) (phase, error) {
	return timeProcess(d.process.PID(), operations, work)
}

// withUsage returns the phase that measure returns, with the resources that the daemon has used meanwhile.
func (d *daemon) withUsage(measure func() (phase, error)) (p phase, err error) {
	used, err := d.timeWork(0, func() (err error) {
		p, err = measure()
		return err
	})
	p.usage = used.usage
	return p, err
}

// timeStart starts the daemon and measures until wait returns.
func (d *daemon) timeStart(ctx context.Context, operations int, wait func(context.Context) error) (phase, error) {
	began := time.Now()
	if err := d.start(ctx); err != nil {
		return phase{}, err
	}
	if err := wait(ctx); err != nil {
		return phase{}, err
	}
	return stopwatch{pid: d.process.PID(), began: began}.stop(operations)
}

// install writes the configuration for one view in one sink, unless it exists already. name is the name of the folder
// and the slot.
func (r *round) install(ctx context.Context, sink, name string, what subject) (*daemon, error) {
	d := &daemon{round: r, sink: sink, dir: filepath.Join(r.dir, name), dead: true}
	address, err := harness.FreeAddress()
	if err != nil {
		return nil, err
	}
	d.base = "http://" + address
	service := fmt.Sprintf("redis: {url: %q, prefix: %q}", r.stack.Redis(), r.prefix)
	switch sink {
	case sinkElasticsearch:
		service = fmt.Sprintf("elasticsearch: {url: %q, prefix: %q}", r.stack.Elasticsearch(), r.prefix)
	case sinkPostgres:
		if _, err := r.viewsDatabase(ctx); err != nil {
			return nil, err
		}
		service = `postgres: {url: "${VIEWS_URL}"}`
	}
	cfg := fmt.Sprintf("source: {url: \"${DATABASE_URL}\", slot: %s, publication: %s, tables: [%s]}\n%s\nhttp: {listen: %q}\nviews: [view.yaml]\n",
		r.slot(strings.ReplaceAll(name, "-", "_")), publication, strings.Join(what.Tables, ", "), service, address)
	return d, errors.Join(os.MkdirAll(d.dir, 0o700), d.writeConfig(cfg), d.writeView("view.yaml", what.in(sink)))
}

func (d *daemon) start(ctx context.Context) error {
	// The daemon outlives ctx, because stop must end it in order.
	cmd := exec.CommandContext(context.WithoutCancel(ctx), d.binary, "run", "--config", d.configFile())
	if profile := d.profile(filepath.Base(d.dir)); profile != "" {
		cmd.Args = append(cmd.Args, "--cpu-profile", profile)
	}
	cmd.Env = append(os.Environ(), "DATABASE_URL="+d.database.url, "VIEWS_URL="+d.viewsURL)
	cmd.Env = append(cmd.Env, d.env...)
	return d.launch(ctx, cmd)
}

// launch starts a command as the daemon's process.
func (d *daemon) launch(ctx context.Context, cmd *exec.Cmd) (err error) {
	d.log = newLogLines(d.session.log, cmp.Or(d.begins, streamStarted))
	if d.process, err = harness.LaunchCmd(cmd, d.log); err != nil {
		return err
	}
	d.dead = false
	return context.Cause(ctx)
}

// stop shuts the daemon down in order, if it runs. The daemon writes the rest of its documents before it ends.
func (d *daemon) stop() error {
	if d.dead {
		return nil
	}
	d.dead = true
	if err := d.process.Stop(stopWithin); err != nil {
		return errors.Join(err, d.died())
	}
	return nil
}

// kill ends the daemon with SIGKILL.
func (d *daemon) kill() error {
	d.dead = true
	if d.process.Kill(); d.process.State().Success() {
		return errors.New("the daemon ended by itself before it was killed")
	}
	return nil
}

// died returns the error for a daemon that has ended by itself.
func (d *daemon) died() error {
	d.dead = true
	return fmt.Errorf("the daemon has ended: %s\n%s", d.process.State(), d.process.Tail(20))
}

// follows waits until the daemon requests the stream, or logs begins.
func (d *daemon) follows(ctx context.Context) error {
	select {
	case <-d.log.begun:
		return nil
	case <-d.process.Ended():
		return d.died()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// status is the part of the daemon's status that is used here.
type status struct {
	Ready      bool
	Projectors []projector
}

// projector is the part of a projector's status that is used here.
type projector struct {
	Projector  string
	State      string
	Error      string
	Generation int // number of the live generation; 0 before the first one is built
	LSN        position
	Documents  int
	Deletes    int
	Batches    int
	Rounds     int
}

// position is a position as Postgres prints it.
type position pglogrepl.LSN

// UnmarshalText parses a position.
func (p *position) UnmarshalText(text []byte) error {
	lsn, err := pglogrepl.ParseLSN(string(text))
	*p = position(lsn)
	return err
}

// reached waits until the sink has everything before mark.
func (d *daemon) reached(ctx context.Context, mark pglogrepl.LSN) (status, error) {
	return d.until(ctx, func(s status) bool { return pglogrepl.LSN(s.Projectors[0].LSN) >= mark })
}

// until reads the daemon's status until done returns true, and returns the status.
func (d *daemon) until(ctx context.Context, done func(status) bool) (status, error) {
	tick := time.NewTicker(statusEvery)
	defer tick.Stop()
	for {
		var s status
		body, code, err := exchangeAs(ctx, d.key, http.MethodGet, d.base+"/v1/status", nil)
		if err == nil && code == http.StatusOK {
			if err := json.Unmarshal(body, &s); err != nil {
				return s, fmt.Errorf("status of the daemon: %w", err)
			}
		}
		if len(s.Projectors) == max(d.views, 1) {
			if done(s) {
				return s, nil
			}
			for _, p := range s.Projectors {
				if p.State == "stopped" && p.Error != "" {
					return s, fmt.Errorf("the projector has stopped: %s", p.Error)
				}
			}
		}
		select {
		case <-tick.C: // if the API does not answer, it has not started yet
		case <-d.process.Ended():
			return s, d.died()
		case <-ctx.Done():
			return s, context.Cause(ctx)
		}
	}
}

// verifyKeys is how many documents are compared with the table after each drain.
const verifyKeys = 500

// verify reads random documents of a view of the backlog's table through the API, including deleted ones. It compares
// them with the table.
func (d *daemon) verify(ctx context.Context, what subject) error {
	documents, err := loadDocuments(ctx, d.database.url, what.Truth)
	if err != nil {
		return err
	}
	want := make(map[string]string, len(documents))
	for _, doc := range documents {
		want[doc.id] = doc.body
	}
	seed := rand.Uint64()
	random := rand.New(rand.NewPCG(seed, 0))
	highest := d.options.rows + d.options.changes*3/backlogCycle
	for range verifyKeys {
		id := fmt.Sprint(lastKey + 1 + random.IntN(highest-lastKey))
		body, code, err := get(ctx, d.base+"/v1/views/"+what.Name+"/"+id)
		if err != nil {
			return fmt.Errorf("compare documents: %w", err)
		}
		got := string(body)
		if code == http.StatusNotFound {
			got = ""
		}
		if got != want[id] {
			return fmt.Errorf("compare documents (seed %d): document %s is %d %s, want %q", seed, id, code, body, want[id])
		}
	}
	return nil
}

// get reads a URL.
func get(ctx context.Context, url string) (body []byte, code int, err error) {
	return exchange(ctx, http.MethodGet, url, nil)
}

// fetch performs a request and returns the answer. Any status but 200 is an error that begins with what.
func fetch(ctx context.Context, what, method, url string, body io.Reader) ([]byte, error) {
	answer, code, err := exchange(ctx, method, url, body)
	if err != nil || code != http.StatusOK {
		return nil, refused(what, answer, code, err)
	}
	return answer, nil
}

// fetchJSON reads a URL as fetch does, and also decodes the answer.
func fetchJSON(ctx context.Context, what, url string, into any) ([]byte, error) {
	answer, err := fetch(ctx, what, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(answer, into); err != nil {
		return nil, fmt.Errorf("%s: %w", what, err)
	}
	return answer, nil
}

// refused returns the error for an unexpected answer.
func refused(what string, answer []byte, code int, err error) error {
	return errors.Join(fmt.Errorf("%s: %d %s", what, code, answer), err)
}

// client keeps idle connections for all writers, and for all documents whose arrival is measured.
var client = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 64}}

// exchange performs a request and reads the answer.
func exchange(ctx context.Context, method, url string, body io.Reader) (_ []byte, code int, err error) {
	return exchangeAs(ctx, "", method, url, body)
}

// exchangeAs is exchange with a credential, unless that is empty.
func exchangeAs(ctx context.Context, credential, method, url string, body io.Reader) (_ []byte, code int, err error) {
	header := http.Header{"Content-Type": {"application/json"}}
	if credential != "" {
		header.Set("Authorization", "Bearer "+credential)
	}
	a, err := devstack.Exchange(ctx, client, method, url, header, body)
	return a.Body, a.Code, err
}

// tail returns the last lines of a text.
func tail(text string, lines int) string {
	all := strings.Split(strings.TrimRight(text, "\n"), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}

// startReady starts the daemon and waits until it is ready. If the wait fails, it stops the daemon.
func (d *daemon) startReady(ctx context.Context) error {
	if err := d.start(ctx); err != nil {
		return err
	}
	if err := d.ready(ctx); err != nil {
		return errors.Join(err, d.stop())
	}
	return nil
}

// startNew installs a daemon with one view, starts it and waits until it is ready.
func (r *round) startNew(ctx context.Context, sink, name string, what subject) (*daemon, error) {
	d, err := r.install(ctx, sink, name, what)
	if err != nil {
		return nil, err
	}
	return d, d.startReady(ctx)
}
