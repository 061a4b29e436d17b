package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
)

// score runs the script for a method. The script reaches the daemon through a server that checks and records the
// answers.
func (o options) score(ctx context.Context, api string, m method, pending int) (r result, err error) {
	var mu sync.Mutex
	recorder := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		var a answer
		body, err := fetch(req.Context(), http.MethodGet, api+req.URL.RequestURI(), "", nil)
		if err == nil {
			err = json.Unmarshal(body, &a)
		}
		if err == nil {
			err = a.check(m.view, pending)
		}
		if err != nil {
			http.Error(w, req.URL.RawQuery+": "+err.Error(), http.StatusBadGateway)
			return
		}
		mu.Lock()
		defer mu.Unlock()
		r.hits = append(r.hits, a.ids())
		w.Write(body)
	}))
	script := exec.CommandContext(ctx, "python3", filepath.Join(o.data, scriptFile), filepath.Join(o.data, o.queries),
		"--api", recorder.URL, "--view", m.view)
	script.Args = append(script.Args, strings.Fields(m.flags)...)
	out, err := script.CombinedOutput()
	recorder.Close()
	if err == nil {
		_, err = fmt.Sscanf(string(out), "nDCG@10 %g", &r.score)
	}
	if err != nil {
		return result{}, fmt.Errorf("%s: %w\n%s", scriptFile, err, out)
	}
	return r, nil
}
