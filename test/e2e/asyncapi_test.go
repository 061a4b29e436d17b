package e2e

import (
	"bytes"
	"io/fs"
	"net/http"
	"path"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/lanternist/lanternist/examples/shop"
)

// declareEvents writes the shop's contracts and rules into the folder events. It returns the types.
func (in *installation) declareEvents() (types []string) {
	in.t.Helper()
	err := fs.WalkDir(shop.Events(), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		if entry.IsDir() {
			types = append(types, path.Base(name))
			return nil
		}
		data, err := fs.ReadFile(shop.Events(), name)
		in.write("events/"+name, data)
		return err
	})
	if err != nil {
		in.t.Fatal(err)
	}
	return types
}

// describesEvents checks that the daemon's AsyncAPI document is valid. It must have a channel for every type that has
// an event, and for those in more.
func (in *installation) describesEvents(more ...string) {
	in.t.Helper()
	a, err := in.ask(http.MethodGet, "/v1/asyncapi.json", nil)
	if err != nil || a.status != http.StatusOK {
		in.t.Fatalf("AsyncAPI: %d %s %v", a.status, a.body, err)
	}
	document, err := jsonschema.UnmarshalJSON(bytes.NewReader(a.body))
	if err != nil {
		in.t.Fatal(err)
	}
	official, err := jsonschema.NewCompiler().Compile("../../schemas/listing/testdata/asyncapi-3.0.0.json")
	if err != nil {
		in.t.Fatal(err)
	}
	if err := official.Validate(document); err != nil {
		in.t.Errorf("AsyncAPI: %v", err)
	}
	channels := map[string]bool{}
	for _, channel := range document.(map[string]any)["channels"].(map[string]any) {
		channels[channel.(map[string]any)["address"].(string)] = true
	}
	types := map[string]bool{}
	for _, name := range more {
		types[name] = true
	}
	for from, next := "", "0"; next != from; {
		from = next
		var page struct {
			Events []exported
			Next   string
		}
		if err := in.get("/v1/events?limit=1000&from="+from, &page); err != nil {
			in.t.Fatal(err)
		}
		for _, e := range page.Events {
			types[e.Type] = true
		}
		next = page.Next
	}
	for name := range types {
		if !channels[name] {
			in.t.Errorf("AsyncAPI has nothing of %s", name)
		}
	}
	in.t.Logf("AsyncAPI describes %d event types, %d of which there are events", len(channels), len(types))
}
