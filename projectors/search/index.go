package search

import (
	"cmp"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/lanternist/lanternist/views"
)

// indexDefinition has the mapping and the settings with which an index of the view is created.
type indexDefinition struct {
	properties      properties
	dynamic         string
	settings        map[string]any // flat, "index." before each, without the refresh interval
	own             map[string]any // the settings that the view names, flat
	analysis        map[string]any
	refreshInterval any // in force once the generation is live; nil is Elasticsearch's default
}

// totalFieldsDefault is the default of index.mapping.total_fields.limit.
const totalFieldsDefault = 1000

func defineIndex(fields []views.Field, options *views.SearchOptions, gcDeletes time.Duration) indexDefinition {
	d := indexDefinition{
		dynamic:  options.Dynamic,
		settings: map[string]any{"index.gc_deletes": fmt.Sprintf("%ds", max(int64(gcDeletes.Seconds()), 1))},
		analysis: options.Analysis,
	}
	d.properties = mappedProperties(fields, options.Mappings)
	d.dynamic = cmp.Or(d.dynamic, "false") // the mapping is complete; what it leaves out is kept and not indexed
	d.properties[checkpointField] = map[string]any{"type": "object", "enabled": false}
	d.allowFields()
	own := map[string]any{}
	flatten(own, "index.", options.Settings)
	d.own = maps.Clone(own)
	d.refreshInterval = own["index.refresh_interval"]
	delete(own, "index.refresh_interval")
	_, replicas := own["index.number_of_replicas"]
	_, expand := own["index.auto_expand_replicas"]
	if !replicas && !expand {
		d.settings["index.auto_expand_replicas"] = "0-1" // one copy more, as soon as there is a node for it
	}
	maps.Copy(d.settings, own)
	return d
}

// allowFields raises the limit of fields if the properties come near it, unless the view sets it.
func (d indexDefinition) allowFields() {
	if n := countProperties(d.properties); n*5/4 > totalFieldsDefault {
		d.setDefault("index.mapping.total_fields.limit", n*3/2)
	}
}

// setDefault changes a setting, unless the view names it.
func (d indexDefinition) setDefault(name string, value any) {
	if d.own[name] == nil {
		d.settings[name] = value
	}
}

// flatten writes nested settings as "index.a.b" names.
func flatten(dst map[string]any, prefix string, settings map[string]any) {
	for key, value := range settings {
		key = prefix + strings.TrimPrefix(key, "index.")
		if prefix == "index." && key == "index.index" {
			key = "index"
		}
		if below, ok := value.(map[string]any); ok {
			flatten(dst, key+".", below)
			continue
		}
		dst[key] = value
	}
}

// replicaSettings are the settings for the number of copies of an index.
var replicaSettings = []string{"index.number_of_replicas", "index.auto_expand_replicas"}

// filling returns the request for an index that is to be filled. It has no replicas, because each would index every
// document again. After the index is filled, they are copied from its files.
func (d indexDefinition) filling(writer string, about meta) map[string]any {
	body := d.request(writer, about)
	settings := body["settings"].(map[string]any)
	settings["index.number_of_replicas"], settings["index.auto_expand_replicas"] = 0, "false"
	return body
}

// live returns the settings that turn a filled index into a live one.
func (d indexDefinition) live() map[string]any {
	settings := map[string]any{"index.refresh_interval": d.refreshInterval}
	for _, name := range replicaSettings {
		if value, ok := d.settings[name]; ok {
			settings[name] = value
		}
	}
	return settings
}

// fillingRefresh is the refresh interval of an index that is being filled, although it is not searched. Without
// refreshes, Elasticsearch collects new documents until they use a tenth of its heap. Then it writes them to files in
// the thread of the next write. That can be a write to a live index, which then waits for seconds.
const fillingRefresh = "2s"

// request returns the body of the request that creates the index.
func (d indexDefinition) request(writer string, about meta) map[string]any {
	settings := maps.Clone(d.settings)
	settings["index.refresh_interval"] = fillingRefresh
	if len(d.analysis) > 0 {
		settings["analysis"] = d.analysis
	}
	return map[string]any{
		"settings": settings,
		"aliases":  map[string]any{writer: map[string]any{"is_hidden": true, "filter": hideCheckpoint()}},
		"mappings": map[string]any{
			"dynamic":    d.dynamic,
			"_meta":      map[string]any{"lanternist": about},
			"properties": d.properties,
		},
	}
}
