package settingstest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
)

// secret is a value that the configuration must take from the environment.
type secret string

// MarshalJSON implements json.Marshaler. The name of the variable is the value in hexadecimal form.
func (s secret) MarshalJSON() ([]byte, error) {
	return fmt.Appendf(nil, `"${SECRET_%X}"`, string(s)), nil
}

func lookUp(name string) (value string, ok bool) {
	_, err := fmt.Sscanf(name, "SECRET_%X", &value)
	return value, err == nil
}

// deployment is a daemon in this process, with its source.
type deployment struct {
	t        *testing.T
	database *devstack.Database
	dir      string
	address  string    // of the API
	deadline time.Time // for all effects

	mu  sync.Mutex
	log strings.Builder
}

func newDeployment(t *testing.T) *deployment {
	d := &deployment{t: t, database: devstack.Postgres(t), dir: t.TempDir(), address: harness.Address(t)}
	_, err := migrations.Apply(t.Context(), d.database.Conn(t.Context()))
	must(t, err)
	d.database.Exec("CREATE TABLE notes (id int PRIMARY KEY)",
		"CREATE TABLE labels (id int PRIMARY KEY, name text)", "INSERT INTO labels VALUES (1, 'written')")
	must(t, os.WriteFile(filepath.Join(d.dir, "view.yaml"), []byte("{view: label, from: labels, fields: [name], postgres: {}}"), 0o600))
	return d
}

// Write receives the daemon's log.
func (d *deployment) Write(line []byte) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.log.Write(line)
}

// hasWarned reports whether the log has a warning about a setting of a relay.
func (d *deployment) hasWarned(relay, setting string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.ContainsFunc(strings.Split(d.log.String(), "\n"), func(line string) bool {
		return strings.Contains(line, "level=WARN") && names(line, "relay."+relay) && names(line, setting)
	})
}

// checkLoaded returns an error until all tables are loaded. Only then does a migration have differences.
func (d *deployment) checkLoaded() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !strings.Contains(d.log.String(), `msg="load finished"`) {
		return errors.New("the tables are not loaded")
	}
	return nil
}

// parse writes the configuration with the consumers of trials, and returns it.
func (d *deployment) parse(trials ...*trial) (*config.Config, error) {
	consumers := object{}
	for _, tr := range trials {
		consumer, to := maps.Clone(tr.consumer), maps.Clone(tr.to)
		if tr.kind == "queue" {
			consumer["queue"] = to
		} else {
			consumer["to"], to[tr.kind] = to, secret(tr.address)
		}
		consumers[tr.name] = consumer
	}
	text, err := json.MarshalIndent(object{
		"source": object{
			"url": secret(d.database.URL()), "slot": d.database.Name(), "publication": d.database.Name(),
			"tables": []string{"public.notes", "public.labels", "lanternist.outbox"}, "schema_check": "500ms",
		},
		"postgres": object{"url": secret(d.database.URL())}, "views": []string{"view.yaml"},
		"http": object{"listen": d.address}, "projectors": object{"backoff_max": "1s"}, "events": object{"consumers": consumers},
	}, "", " ")
	must(d.t, err)
	file := filepath.Join(d.dir, "lanternist.yaml")
	must(d.t, os.WriteFile(file, text, 0o600))
	return config.Parse(file, text, lookUp)
}

func (d *deployment) configure(trials ...*trial) *config.Config {
	cfg, err := d.parse(trials...)
	must(d.t, err)
	return cfg
}

// open returns the error with which the daemon would refuse a trial.
func (d *deployment) open(tr *trial) error {
	cfg, err := d.parse(tr)
	if err != nil {
		return err
	}
	consumer := cfg.Events.Consumers[tr.name]
	target, _, err := events.OpenRelay(d.t.Context(), tr.name, &consumer)
	if target != nil {
		must(d.t, target.Close())
	}
	return err
}

// run writes the event early, starts the daemon with the trials, and writes the other events.
func (d *deployment) run(trials []*trial) {
	insert := func(id, kind string, n int) string {
		return fmt.Sprintf(`INSERT INTO lanternist.outbox (id, aggregatetype, aggregateid, type, payload) VALUES ('%s', 'order', '1', '%s', `+
			`jsonb_build_object('id', '%[1]s', 'n', %[3]d, 'region', 'north', 'text', repeat('a', 200)));`, id, kind, n)
	}
	witness := &trial{name: "witness", kind: "queue", consumer: object{"from": "beginning"}, to: object{}, read: []string{"witness"}, want: []string{early}}
	stop := d.start(witness)
	d.database.Exec(insert(early, "order.placed", 0))
	queues := d.queueService()
	devstack.Eventually(d.t, time.Minute, func() error { return d.compare(witness, queues) })
	devstack.Eventually(d.t, time.Minute, d.checkLoaded)
	stop()

	d.start(trials...)
	d.database.Exec(insert(first, "order.placed", 1)+insert(second, "order.changed", 2)+insert(last, "order.placed", 3),
		"INSERT INTO notes VALUES (1)", "DELETE FROM notes", "ALTER TABLE labels ALTER name TYPE text USING 're' || name")
	d.deadline = time.Now().Add(2 * time.Minute)
}

// start runs the daemon, and returns when it is ready.
func (d *deployment) start(trials ...*trial) (stop func()) {
	cfg := d.configure(trials...)
	ctx, cancel := context.WithCancel(context.WithoutCancel(d.t.Context()))
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := daemon.Serve(ctx, cfg, slog.New(slog.NewTextHandler(d, nil)), daemon.Options{}); err != nil {
			d.t.Error(err)
		}
	}()
	stop = func() {
		cancel()
		<-ended
	}
	d.t.Cleanup(stop)
	must(d.t, harness.API{URL: "http://" + d.address, Ended: ended}.Await(d.t.Context(), harness.Working, 2*time.Minute))
	return stop
}

func (d *deployment) get(path string) (string, error) {
	request, err := http.NewRequestWithContext(d.t.Context(), http.MethodGet, "http://"+d.address+path, nil)
	must(d.t, err)
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	body, err := io.ReadAll(answer.Body)
	if answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", answer.Status, body)
	}
	return string(body), errors.Join(err, answer.Body.Close())
}

func (d *deployment) deadLetters(tr *trial) string {
	projector := "relay." + tr.name
	if tr.kind == "queue" {
		projector = "queue." + tr.name
	}
	letters, err := d.get("/v1/deadletters?projector=" + projector)
	if err != nil {
		return err.Error()
	}
	return letters
}

// queueService pulls the messages of the daemon's queues.
func (d *deployment) queueService() *service {
	api, err := client.New(client.Config{URL: "http://" + d.address})
	must(d.t, err)
	got := map[string]string{}
	return &service{
		connect: func(*trial) {},
		received: func(name string) string {
			messages, err := api.Queue(name).Pull(d.t.Context(), client.PullOptions{})
			for _, m := range messages {
				got[name] += fmt.Sprintf("id: %s\n%s\n", m.Event.ID, m.Event.Data)
			}
			if err = errors.Join(err, api.Queue(name).Ack(d.t.Context(), messages...)); err != nil {
				return err.Error()
			}
			return got[name]
		},
		probes: withoutLogin("http://" + d.address),
	}
}

// withoutLogin returns the probes for a service that has neither a secret nor an endpoint.
func withoutLogin(server string) []probe {
	return []probe{unusedEndpoint(server), {"to.secret", func(tr *trial) { tr.to["secret"] = secret("hidden-value"); tr.wants("hidden-value") }}}
}

// unusedEndpoint returns the probe for a service that has no endpoint. It fails if the setting is accepted.
func unusedEndpoint(server string) probe {
	return probe{"to.endpoint", func(tr *trial) { tr.to["endpoint"] = server; tr.wants("a sign of the endpoint") }}
}
