package e2e

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/test/migrationgen"
)

// decodedDocuments has documents by id.
type decodedDocuments map[string]map[string]any

// migrationProbe is one read with a token. Nothing writes during it, so it has only one correct answer.
type migrationProbe struct {
	view    migrationgen.View
	name    string
	want    decodedDocuments
	mayFail bool // for good, because it includes a tenant whose branch cannot be compiled
	fetch   func(wait string) (decodedDocuments, error)
	gone    bool // it reads a dropped tenant, which has no documents even if the view cannot be compiled
}

// probes returns the ways to read a view.
func (r *migrationRun) probes(v migrationgen.View) (all []migrationProbe) {
	truth, path := r.truth(v), "/v1/views/"+v.Name
	unready := func(id string) bool { return slices.Contains(v.Unready, tenantOfID(id)) }
	gone := false
	add := func(name string, mayFail bool, selects func(id string) bool, fetch func(string) (decodedDocuments, error)) {
		want := maps.Clone(truth)
		maps.DeleteFunc(want, func(id string, _ map[string]any) bool { return !selects(id) })
		all = append(all, migrationProbe{v, name, want, mayFail, fetch, gone})
	}
	add("search", len(v.Unready) > 0, func(string) bool { return true }, r.list(r.in, path+"/search?size=1000"))
	if v.Restricted {
		inRegion := func(id string) bool { return truth[id]["region"] == migrationRegion }
		add("search of the end user", false, inRegion, r.list(r.user, path+"/search?size=1000"))
		add("lookup", false, inRegion, r.list(r.in, path+"?region="+migrationRegion))
	}
	byTenant := map[string][]string{}
	for _, id := range r.ids[v.Name] {
		byTenant[tenantOfID(id)] = append(byTenant[tenantOfID(id)], id)
	}
	for tenant, ofTenant := range byTenant {
		if v.SQL == "" && tenant != "" {
			check(r.t, r.source.QueryRow(r.t.Context(), "SELECT to_regnamespace($1) IS NULL", tenant).Scan(&gone))
		}
		for ids := range slices.Chunk(ofTenant, 100) {
			asked, one := func(id string) bool { return slices.Contains(ids, id) }, ids[r.commits%len(ids)]
			add("sync for the sink", unready(one), asked, r.sync(path, ids, "sink"))
			add("sync for the mirror", unready(one), asked, r.sync(path, ids, "mirror"))
			add("read of "+one, unready(one), func(id string) bool { return id == one }, r.byID(path, one))
		}
	}
	return all
}

func tenantOfID(id string) string {
	if tenant, _, _ := strings.Cut(id, ":"); strings.HasPrefix(tenant, "tenant_") {
		return tenant
	}
	return ""
}

// truth returns the correct documents of a view, and remembers their ids.
func (r *migrationRun) truth(v migrationgen.View) decodedDocuments {
	if v.SQL == "" {
		return nil
	}
	rows, err := r.source.Query(r.t.Context(), v.SQL, pgx.QueryExecModeExec)
	check(r.t, err)
	found, err := pgx.CollectRows(rows, pgx.RowToStructByPos[decodedDocument])
	check(r.t, err)
	for _, d := range found {
		if !slices.Contains(r.ids[v.Name], d.ID) {
			r.ids[v.Name] = append(r.ids[v.Name], d.ID)
		}
	}
	return documentsByID(found)
}

type decodedDocument struct {
	ID       string
	Document map[string]any
}

func documentsByID(list []decodedDocument) decodedDocuments {
	all := decodedDocuments{}
	for _, d := range list {
		all[d.ID] = d.Document
	}
	return all
}

// decodeDocuments returns the documents of an answer with a list.
func decodeDocuments(a answer, err error) (decodedDocuments, error) {
	if bytes.Contains(a.body, []byte(migrationgen.Secret)) {
		return nil, fmt.Errorf("%w: %w: %.300s", faultWrongRead, faultLeak, a.body)
	}
	if err != nil || a.status != http.StatusOK {
		return nil, cmp.Or(err, fmt.Errorf("status %d: %s", a.status, bytes.TrimSpace(a.body)))
	}
	var body struct{ Documents []decodedDocument }
	if err := json.Unmarshal(a.body, &body); err != nil {
		return nil, fmt.Errorf("%w: %w: %.300s", faultWrongRead, err, a.body)
	}
	return documentsByID(body.Documents), nil
}

func (r *migrationRun) list(caller *installation, path string) func(string) (decodedDocuments, error) {
	return func(wait string) (decodedDocuments, error) {
		return decodeDocuments(caller.ask(http.MethodGet, path+"&after="+r.token+"&wait="+wait, nil))
	}
}

func (r *migrationRun) byID(path, id string) func(string) (decodedDocuments, error) {
	return func(wait string) (decodedDocuments, error) {
		a, err := r.in.ask(http.MethodGet, path+"/"+url.PathEscape(id), url.Values{"after": {r.token}, "wait": {wait}})
		switch a.status {
		case http.StatusNotFound:
			return nil, err
		case http.StatusOK:
			a.body = fmt.Appendf(nil, `{"documents": [{"id": %q, "document": %s}]}`, id, a.body)
		}
		return decodeDocuments(a, err)
	}
}

func (r *migrationRun) sync(path string, ids []string, waitFor string) func(string) (decodedDocuments, error) {
	return func(wait string) (decodedDocuments, error) {
		body, err := json.Marshal(map[string]any{"token": r.token, "ids": ids, "wait": wait, "wait_for": waitFor})
		if err != nil {
			return nil, err
		}
		req, err := http.NewRequestWithContext(r.t.Context(), http.MethodPost, r.in.base+path+"/sync", bytes.NewReader(body))
		if err != nil {
			return nil, err
		}
		req.Header.Set("Content-Type", "application/json")
		r.in.authorize(req)
		res, err := client.Do(req)
		if err != nil {
			return nil, err
		}
		defer res.Body.Close()
		body, err = io.ReadAll(res.Body)
		return decodeDocuments(answer{res.StatusCode, res.Header, body}, err)
	}
}

// shortWait is the wait of a read that is likely to fail.
const shortWait = "60ms"

// judge returns faultWrongRead for a wrong answer, and another error if the read failed but must succeed in the end.
func (p migrationProbe) judge(wait string, counts *migrationCounts) error {
	if p.mayFail || len(p.view.Causes) > 0 {
		wait = shortWait
	}
	got, err := p.fetch(wait)
	switch {
	case err != nil:
		if counts.refusals.Add(1); p.mayFail && !errors.Is(err, faultWrongRead) {
			return nil
		}
		return fmt.Errorf("%s, %s: %w", p.view.Name, p.name, err)
	case p.view.SQL == "" && !p.gone:
		return fmt.Errorf("%w: %s, %s: it succeeds without %s", faultWrongRead, p.view.Name, p.name, p.view.Causes[0])
	}
	for _, id := range slices.Concat(slices.Sorted(maps.Keys(p.want)), slices.Sorted(maps.Keys(got))) {
		if !reflect.DeepEqual(got[id], p.want[id]) {
			return fmt.Errorf("%w: %s, %s: document %s\n got %.30v\nwant %.30v",
				faultWrongRead, p.view.Name, p.name, id, got[id], p.want[id])
		}
	}
	counts.answers.Add(1)
	return nil
}

// judge runs all probes at once. It returns a wrong read if there is one, or else the first error.
func (r *migrationRun) judge(probes []migrationProbe, wait string) error {
	errs := make([]error, len(probes))
	var reads sync.WaitGroup
	for i, p := range probes {
		reads.Go(func() { errs[i] = p.judge(wait, r.counts) })
	}
	reads.Wait()
	if i := slices.IndexFunc(errs, func(err error) bool { return errors.Is(err, faultWrongRead) }); i >= 0 {
		return errs[i]
	}
	return cmp.Or(errs...)
}

// read reads the views once. Some reads give up early, so that the next migration meets a daemon that is still busy.
func (r *migrationRun) read(views []migrationgen.View) error {
	var probes []migrationProbe
	for _, v := range views {
		probes = append(probes, r.probes(v)...)
	}
	if err := r.judge(probes, []string{shortWait, "500ms", "500ms"}[r.commits%3]); errors.Is(err, faultWrongRead) {
		return err
	}
	return r.alive()
}

func (r *migrationRun) settle(a migrationgen.Action) error {
	for _, v := range a.Views {
		probes := r.probes(v)
		if err := r.await(faultStuckView, func() error { return r.settled(v, probes) }); err != nil {
			return err
		}
	}
	for _, table := range a.Tables {
		rows, err := r.source.Query(r.t.Context(), table.SQL, pgx.QueryExecModeExec)
		check(r.t, err)
		want, err := pgx.CollectRows(rows, pgx.RowToStructByPos[migrationgen.SourceRow])
		check(r.t, err)
		if err := r.await(faultWrongCopy, func() error {
			events, _ := r.receiver.received()
			return table.Compare(events, want)
		}); err != nil {
			_, bodies := r.receiver.received()
			r.notef("-- the relay has sent:\n%s", bodies)
			return err
		}
	}
	return nil
}

// settled returns nil if a view runs and equals SQL, or is paused for a true reason and names the fix.
func (r *migrationRun) settled(v migrationgen.View, probes []migrationProbe) error {
	readErr := r.judge(probes, "2s")
	projectors, err := r.in.projectorsOf(v.Name)
	if err != nil || errors.Is(readErr, faultWrongRead) {
		return errors.Join(readErr, err)
	}
	running, paused, waits := readErr == nil, true, true
	for _, p := range projectors {
		running = running && (p.State == "running" && p.Parked == 0 || p.awaitsTenants(v))
		paused = paused && p.State == "paused" && strings.Contains(p.Error+p.Hint, "`lanternist apply") &&
			slices.ContainsFunc(v.Causes, func(name string) bool { return strings.Contains(p.Error, name) })
		waits = waits && p.awaitsTenants(v)
	}
	if paused || waits {
		r.counts.pauses.Add(1)
	} else if !running {
		return errors.Join(readErr, fmt.Errorf("it may pause for %v; its status is %v", v.Causes, projectors))
	}
	return nil
}

// viewProjector is the status of a view in one sink.
type viewProjector struct {
	Projector, View, State, Error, Hint string
	Parked, Generation                  int
	Paused, Warnings                    []string
	Build                               *struct{}
}

// awaitsTenants reports whether the first generation waits because no tenant can be compiled, and names each of them.
func (p viewProjector) awaitsTenants(v migrationgen.View) bool {
	warnings := strings.Join(p.Warnings, "\n")
	return v.NoneReady && p.State == "waiting" && p.Generation == 0 && !slices.ContainsFunc(v.Unready, func(tenant string) bool {
		return !strings.Contains(warnings, "tenant "+tenant+" is paused: ")
	})
}

// projectorsOf returns the projectors of a view. It fails if the daemon lists none.
func (in *installation) projectorsOf(view string) ([]viewProjector, error) {
	var s struct{ Projectors []viewProjector }
	err := in.get("/v1/status", &s)
	found := slices.DeleteFunc(s.Projectors, func(p viewProjector) bool { return p.View != view })
	if err == nil && len(found) == 0 {
		err = fmt.Errorf("%s has no projector", view)
	}
	return found, err
}
