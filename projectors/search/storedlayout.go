package search

import (
	"context"
	"fmt"
	"strings"

	"github.com/elastic/go-elasticsearch/v8/esapi"
)

// indexFormat is the format of new indices: their _meta, their checkpoint document and their tokens. Earlier formats have
// other terms and no companions.
const indexFormat = 3

// HasLayout implements sink.Store.
func (s *Store) HasLayout(ctx context.Context, number int) (bool, error) {
	state, err := s.state(ctx, number)
	if err != nil {
		return false, err
	}
	about := state.Mappings.Meta.Lanternist
	if about.Format < indexFormat && (s.terms != nil || s.companions != nil) {
		return false, nil
	}
	if !s.outdated {
		return true, nil // the hash covers the mapping
	}
	index := s.names.generation(number).index
	var answer map[string]struct {
		Mappings struct{ Properties properties }
	}
	if err := s.client.do(ctx, esapi.IndicesGetMappingRequest{Index: []string{index}}, &answer); err != nil {
		return false, fmt.Errorf("read mapping of %s: %w", index, classify(err))
	}
	stored, wanted := map[string]string{}, map[string]string{}
	describeFields(stored, "", answer[index].Mappings.Properties)
	describeFields(wanted, "", s.indexFor(about.origin()).properties)
	for path, description := range wanted {
		if stored[path] != description {
			return false, nil
		}
	}
	return true, nil
}

// describeFields adds the options of mapped fields that decide what a search finds, by path.
func describeFields(descriptions map[string]string, prefix string, fields properties) {
	for name, value := range fields {
		m, _ := value.(map[string]any)
		kind, _ := m["type"].(string)
		descriptions[prefix+name] = fmt.Sprintln(strings.TrimPrefix(kind, "object"), m["enabled"] != false, m["index"] != false, m["meta"])
		for _, key := range []string{"properties", "fields"} {
			below, _ := m[key].(map[string]any)
			describeFields(descriptions, prefix+name+".", below)
		}
	}
}
