package clienttest

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestEventsOfViews validates real events, with every kind of value, against the daemon's AsyncAPI document.
func TestEventsOfViews(t *testing.T) {
	testplan.Subject(t, "tools/clients")
	d := deploy(t)
	documents := map[string]int{"kinds": 4, "groups": 4, "views": 4}
	config, consumers := filepath.Join(d.dir, "lanternist.yaml"), "events:\n  consumers:\n"
	for view := range documents {
		consumers += fmt.Sprintf("    %[1]s: {view: %[1]s, queue: {}}\n", view)
	}
	d.db.Exec(readFile(t, "testdata/typescript/kinds.sql"))
	writeFile(t, filepath.Join(d.dir, "views", "kinds.yaml"), readFile(t, "testdata/typescript/kinds.yaml"))
	writeFile(t, config, readFile(t, config)+consumers)
	d.run(t, d.dir, d.binary, "apply", "--wait")

	described, compiler := d.ask(t, http.MethodGet, "/v1/asyncapi.json", ""), jsonschema.NewCompiler()
	if err := compiler.AddResource("asyncapi.json", described); err != nil {
		t.Fatal(err)
	}
	for name := range described["channels"].(map[string]any) {
		if view, ok := strings.CutSuffix(name, ".stored"); ok && documents[view] == 0 {
			t.Errorf("%s is listed, but no consumer names its view", name)
		}
	}
	for view, count := range documents {
		d.validateEvents(t, compiler, view, "stored", count)
	}
	d.db.Exec("DELETE FROM kinds")
	d.validateEvents(t, compiler, "kinds", "removed", documents["kinds"])

	if types := d.run(t, d.dir, d.binary, "types", "--lang", "ts"); !strings.Contains(types, "KindsStored") || strings.Contains(types, "OrdersStored") {
		t.Errorf("want the events of consumed views only:\n%s", types)
	}
	export := []string{d.binary, "schemas", "export"}
	running := d.run(t, d.dir, export...)
	if err := d.daemon.Stop(readyWithin); err != nil {
		t.Fatal(err)
	}
	if stopped := d.run(t, d.dir, export...); stopped != running {
		t.Errorf("without a daemon, the export has %d bytes and differs from the %d bytes with one", len(stopped), len(running))
	}
}

// validateEvents validates and acknowledges the events of a queue, until a number of documents have had a change.
func (d *deployment) validateEvents(t *testing.T, compiler *jsonschema.Compiler, queue, change string, documents int) {
	t.Helper()
	seen := map[any]bool{}
	devstack.Eventually(t, readyWithin, func() error {
		for _, pulled := range d.ask(t, http.MethodPost, "/v1/queues/"+queue+"/pull?wait=1s&limit=100", "")["messages"].([]any) {
			m := pulled.(map[string]any)
			event := m["event"].(map[string]any)
			schema := compiler.MustCompile(fmt.Sprintf("asyncapi.json#/components/messages/%s.v1/payload", event["event_type"]))
			if err := schema.Validate(event); err != nil {
				t.Errorf("%v: %v", event, err)
			}
			if event["event_type"] == queue+"."+change {
				seen[event["subject"]] = true
			}
			d.ask(t, http.MethodPost, "/v1/queues/"+queue+"/ack", fmt.Sprintf(`{"lease_ids": [%q]}`, m["lease_id"]))
		}
		if len(seen) < documents {
			return fmt.Errorf("queue %s has sent %v, want %d documents", queue, seen, documents)
		}
		return nil
	})
}

// ask sends a request with the API token, and returns the answer without rounding its numbers.
func (d *deployment) ask(t *testing.T, method, path, body string) map[string]any {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, d.url+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	request.Header = http.Header{"Authorization": {"Bearer " + d.token}, "Content-Type": {"application/json"}}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	answer, err := jsonschema.UnmarshalJSON(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("%s %s: %s, %v, %v", method, path, response.Status, answer, err)
	}
	return answer.(map[string]any)
}
