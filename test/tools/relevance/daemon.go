package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
)

const (
	pollInterval = 500 * time.Millisecond
	// reportInterval is the time between two lines about vectors that are still computed.
	reportInterval = 30 * time.Second
	// stallMax is how long a view may stay in the same unwanted state, such as its first load.
	stallMax = 10 * time.Minute
)

// daemon is a running daemon.
type daemon struct {
	*harness.Daemon
	base string // URL of the API
	key  string // of an unrestricted caller; "" if it needs none
}

// startDaemon writes the configuration and the views into a new folder, and starts a daemon there.
func startDaemon(binary, dir, config string, views map[string]string, env ...string) (*daemon, error) {
	address, err := harness.FreeAddress()
	if err != nil {
		return nil, err
	}
	file := filepath.Join(dir, "lanternist.yaml")
	config = fmt.Sprintf("%shttp: {listen: %q}\nviews: [views/*.yaml]\n", config, address)
	errs := []error{os.MkdirAll(filepath.Join(dir, "views"), 0o700), os.WriteFile(file, []byte(config), 0o600)}
	for name, text := range views {
		errs = append(errs, os.WriteFile(filepath.Join(dir, "views", name+".yaml"), []byte(text), 0o600))
	}
	if err := errors.Join(errs...); err != nil {
		return nil, fmt.Errorf("configure the daemon: %w", err)
	}
	process, err := harness.Launch(harness.Command{Binary: binary, Env: env, Args: []string{"run", "--config", file}})
	return &daemon{Daemon: process, base: "http://" + address}, err
}

// answer is the part of a search's answer that is used here.
type answer struct {
	Documents []struct{ ID string }
	Matched   string
	Total     int
	Pending   int
	Notes     json.RawMessage
}

// await repeats a search until it succeeds and has the given number of pending documents.
func (d *daemon) await(ctx context.Context, view string, query url.Values, pending int, progress io.Writer) error {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	last, changed, reported := "", time.Now(), time.Now()
	for {
		a, err := d.search(ctx, d.key, view, query)
		if err == nil {
			if err = a.check(view, pending); err == nil {
				return nil
			}
			if err.Error() != last {
				last, changed = err.Error(), time.Now()
			}
		}
		if time.Since(changed) > stallMax {
			return fmt.Errorf("no progress for %s: %w", stallMax, err)
		}
		if time.Since(reported) > reportInterval {
			reported = time.Now()
			fmt.Fprintf(progress, "waiting for view %s: %v\n", view, err)
		}
		select {
		case <-tick.C:
		case <-d.Ended():
			return fmt.Errorf("the daemon has ended: %s", d.State())
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// check returns an error if an answer by meaning lacks other vectors than intended. Its score would then be misleading.
func (a answer) check(view string, pending int) error {
	switch {
	case view != viewMeaning:
	case a.Matched != "hybrid":
		return fmt.Errorf("the answer used words alone: %s", a.Notes)
	case a.Pending != pending:
		return fmt.Errorf("%d documents wait for their vector, want %d", a.Pending, pending)
	}
	return nil
}

func (d *daemon) search(ctx context.Context, key, view string, query url.Values) (a answer, err error) {
	body, err := fetch(ctx, http.MethodGet, d.base+"/v1/views/"+view+"/search?"+query.Encode(), key, nil)
	if err == nil {
		err = json.Unmarshal(body, &a)
	}
	return a, err
}

// ids returns the ids of the hits.
func (a answer) ids() (ids []string) {
	for _, document := range a.Documents {
		ids = append(ids, document.ID)
	}
	return ids
}

// fetch returns the body of an answer with status 200 or 202. Any other status is an error. The key may be empty.
func fetch(ctx context.Context, method, url, key string, body io.Reader) ([]byte, error) {
	header := http.Header{}
	if key != "" {
		header.Set("Authorization", "Bearer "+key)
	}
	if body != nil {
		header.Set("Content-Type", "application/json")
	}
	a, err := devstack.Exchange(ctx, http.DefaultClient, method, url, header, body)
	if err == nil && a.Code != http.StatusOK && a.Code != http.StatusAccepted {
		err = fmt.Errorf("%s: %s", a.Status, a.Body)
	}
	return a.Body, err
}
