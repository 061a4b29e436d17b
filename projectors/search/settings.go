package search

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/elastic/go-elasticsearch/v8/esapi"
)

// indexSettings are the settings to set for an index.
type indexSettings struct {
	index    string
	settings map[string]any
}

// goLive gives an index the settings of a live one.
func (s *Store) goLive(ctx context.Context, g *Generation) error {
	err := negotiate(object{"settings": s.index.live()}, s.index.own, func(index object) error {
		settings := index["settings"].(object)
		if len(settings) == 0 {
			return nil // the server manages all of them
		}
		_, err := s.client.settings.do(ctx, indexSettings{g.names.index, settings})
		return err
	})
	if err != nil {
		return fmt.Errorf("change settings: %w", classify(err))
	}
	return nil
}

// changeSettings changes the settings of several indices, with one request for all that get the same.
func (c *Client) changeSettings(ctx context.Context, changes []indexSettings) ([]struct{}, error) {
	indices := map[string][]string{} // by the settings as JSON
	for _, change := range changes {
		body, err := json.Marshal(change.settings)
		if err != nil {
			return nil, fmt.Errorf("encode settings: %w", err)
		}
		indices[string(body)] = append(indices[string(body)], change.index)
	}
	for body, names := range indices {
		for _, path := range paths(names) {
			err := c.do(ctx, esapi.IndicesPutSettingsRequest{Index: []string{path}, Body: strings.NewReader(body)}, nil)
			if err != nil {
				return nil, err
			}
		}
	}
	return make([]struct{}, len(changes)), nil
}
