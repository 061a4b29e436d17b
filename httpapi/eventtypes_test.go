package httpapi

import (
	"encoding/json"
	"testing"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/schemas/listing"
)

// declaredTypes knows one event type and no tables.
type declaredTypes struct{ Schemas }

func (declaredTypes) EventTypes() ([]listing.Entry, error) {
	return []listing.Entry{{Type: "order.placed", Versions: []listing.Version{{Version: 1, Schema: json.RawMessage(`{"type":"object"}`)}}}}, nil
}

func TestEventTypes(t *testing.T) {
	w := newWorld(t, func(_ *route.Config, p *Parts) { p.Schemas = declaredTypes{} })
	types := into[struct{ Types []listing.Entry }](t, w.get("/v1/event-types").want(t, 200)).Types
	if len(types) != 1 || types[0].Type != "order.placed" || string(types[0].Versions[0].Schema) != `{"type":"object"}` {
		t.Errorf("%+v", types)
	}
	document := into[struct {
		AsyncAPI string
		Info     struct{ Version string }
		Channels map[string]any
	}](t, w.get("/v1/asyncapi.json").want(t, 200))
	if document.AsyncAPI != "3.0.0" || document.Info.Version != "test" || document.Channels["order.placed"] == nil {
		t.Errorf("%+v", document)
	}
	newWorld(t, nil).get("/v1/asyncapi.json").want(t, 501)
}
