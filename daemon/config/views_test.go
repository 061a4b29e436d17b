package config

import (
	"strings"
	"testing"
)

func TestViewsAreOptionalBesideEvents(t *testing.T) {
	const (
		source = "source: {url: '${URL}', tables: [public.orders]}\n"
		queue  = "events: {consumers: {mail: {queue: {}}}}\n"
		sink   = "postgres: {url: '${URL}'}\n"
	)
	env := lookup(map[string]string{"URL": "postgres://h/db"})
	for text, want := range map[string]string{
		queue:                      "",
		queue + "views: []":        "",
		queue + sink + "views: []": "",
		"events: {store: {url: '${URL}'}, processes: [p.yaml]}": "",
		queue + sink:                     "write views: [] for none, which deletes the documents",
		queue + sink + "views:":          "write views: [] for none",
		"events: {consumers: {}}":        "",
		"events: {consumers: }":          "to run with nothing deployed, write events: {consumers: {}}",
		sink + "events: {consumers: {}}": "write views: [] for none",
		"views: []":                      "a deployment without views needs events.consumers or events.processes",
	} {
		_, err := Parse("l.yaml", []byte(source+text), env)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngot %v, want %q", text, err, want)
		}
	}
}
