package search

import (
	"errors"
	"maps"
	"net/http"
	"reflect"
	"regexp"
	"strconv"
	"strings"
)

// Refusals of servers that do not accept everything that Lanternist asks for by default.
var (
	// refusedCopies is from a cluster that wants the same number of copies in each zone, such as Amazon OpenSearch
	// Service with standby.
	refusedCopies = regexp.MustCompile(`multiple of total awareness attributes \[(\d{1,2})\]`)
	// refusedSettings and refusedRefresh are from Elastic Serverless.
	refusedSettings = regexp.MustCompile(`Settings? \[([^\]]+)\] (?:is|are) not available when running in serverless mode`)
	refusedRefresh  = regexp.MustCompile(`index setting \[(index\.refresh_interval)=`)
	// refusedLenience is from OpenSearch and from early releases of Elasticsearch 8.
	refusedLenience = regexp.MustCompile(`unknown parameter \[ignore_malformed\] on mapper \[.*\] of type \[boolean\]`)
)

// negotiate sends the settings and mappings of an index. While the server refuses a default, it sends them again
// without that default. own has the settings that the user has chosen: they are never changed, so their refusal is
// returned.
func negotiate(index object, own map[string]any, send func(index object) error) error {
	const attemptsMax = 6 // one more than there are kinds of refusals
	for attempt := 1; ; attempt++ {
		err := send(index)
		status, ok := errors.AsType[*statusError](err)
		if !ok || status.status != http.StatusBadRequest || attempt == attemptsMax {
			return err
		}
		next := withoutRefused(index, own, status.reason+" "+status.root)
		if reflect.DeepEqual(next, index) {
			return err
		}
		index = next
	}
}

// withoutRefused returns a copy of an index without the defaults that a refusal names.
func withoutRefused(index object, own map[string]any, reason string) object {
	settings := maps.Clone(index["settings"].(object))
	index = maps.Clone(index)
	index["settings"] = settings
	if match := refusedCopies.FindStringSubmatch(reason); match != nil {
		zones, _ := strconv.Atoi(match[1]) // it has one or two digits
		spreadCopies(settings, own, zones)
	}
	for _, refusal := range []*regexp.Regexp{refusedSettings, refusedRefresh} {
		match := refusal.FindStringSubmatch(reason)
		if match == nil {
			continue
		}
		for name := range strings.SplitSeq(match[1], ",") {
			restore(settings, own, strings.TrimSpace(name))
		}
	}
	if strings.Contains(reason, "["+sourceVectorsSetting+"]") || strings.Contains(reason, "["+sourceVectorsSettingOpenSearch+"]") {
		restore(settings, own, sourceVectorsSetting) // an older server does not know it
	}
	if mappings, ok := index["mappings"].(object); ok && refusedLenience.MatchString(reason) {
		index["mappings"] = withoutOptional(mappings)
	}
	return index
}

// spreadCopies asks for the user's own number of copies, or else for one copy in each zone.
func spreadCopies(settings, own map[string]any, zones int) {
	chosen := false
	for _, name := range replicaSettings {
		chosen = restore(settings, own, name) || chosen
	}
	if !chosen {
		settings["index.number_of_replicas"], settings["index.auto_expand_replicas"] = zones-1, "false"
	}
}

// restore gives a setting the user's value, and reports whether there is one. Otherwise it removes the setting.
func restore(settings, own map[string]any, name string) bool {
	value, chosen := own[name]
	delete(settings, name)
	if chosen {
		settings[name] = value
	}
	return chosen
}

// optional is a parameter of a mapping that is left out for a server which does not know it.
type optional bool

func withoutOptional(mapping object) object {
	kept := make(object, len(mapping))
	for name, value := range mapping {
		switch value := value.(type) {
		case optional:
		case object:
			kept[name] = withoutOptional(value)
		default:
			kept[name] = value
		}
	}
	return kept
}

// isManaged reports whether a request was refused because the service manages nodes and shards by itself, as Elastic
// Serverless does.
func isManaged(err error) bool { return isKind(err, "api_not_available_exception") }
