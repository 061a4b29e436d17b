package search

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strings"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/views/query"
)

// product is the server behind the URL. Requests are written for Elasticsearch, and translated for OpenSearch.
type product struct {
	openSearch bool
	// shardDoc reports that a search can be sorted by the position of documents in the index, which costs nothing.
	shardDoc bool
}

var elasticsearch = &product{shardDoc: true}

// elasticHeader is in every answer of Elasticsearch from 7.14 on.
const elasticHeader = "X-Elastic-Product"

// recordProduct records the product that has answered. If the header does not name Elasticsearch, it asks the server for its
// name.
func (c *Client) recordProduct(ctx context.Context, header http.Header) error {
	if header.Get(elasticHeader) == "Elasticsearch" {
		c.product.CompareAndSwap(nil, elasticsearch)
		return nil
	}
	p, err := c.recognize(ctx)
	switch {
	case errors.Is(err, errNotElasticsearch):
		return err
	case err != nil:
		return fmt.Errorf("%w: %w", errNotElasticsearch, err)
	case !p.openSearch:
		return errNotElasticsearch
	}
	return nil
}

// onOpenSearch reports whether the server is OpenSearch. The client has met it when it has opened or found an index.
func (s *Store) onOpenSearch() bool {
	server := s.client.product.Load()
	return server != nil && server.openSearch
}

// recognize returns the product. The first call asks the server for it.
func (c *Client) recognize(ctx context.Context) (*product, error) {
	if p := c.product.Load(); p != nil {
		return p, nil
	}
	res, err := esapi.InfoRequest{}.Do(ctx, c.nodes)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	if res.Header.Get(elasticHeader) == "Elasticsearch" { // whatever the answer is
		c.product.CompareAndSwap(nil, elasticsearch)
		return elasticsearch, nil
	}
	var reply bytes.Buffer
	if _, err := reply.ReadFrom(http.MaxBytesReader(nil, res.Body, 64<<10)); err != nil {
		return nil, fmt.Errorf("read answer: %w", err)
	}
	if res.StatusCode != http.StatusOK {
		return nil, explainRefusal(res.Body, newStatusError(res.StatusCode, res.Header, reply.Bytes()))
	}
	p, err := openSearchOf(reply.Bytes())
	if err == nil {
		c.product.Store(p)
	}
	return p, err
}

// serverInfo is the answer to GET /.
type serverInfo struct {
	Tagline string `json:"tagline"`
	Version struct {
		Distribution string `json:"distribution"`
		Number       string `json:"number"`
		Lucene       string `json:"lucene_version"`
	} `json:"version"`
}

// openSearchOf reads the answer to GET /, and returns an error unless it is from OpenSearch 2 or later.
func openSearchOf(answer []byte) (*product, error) {
	var about serverInfo
	if json.Unmarshal(answer, &about) != nil {
		return nil, errNotElasticsearch
	}
	version := about.Version
	switch {
	case version.Distribution == "opensearch" && version.Number != compatibleVersion:
		if !atLeast(version.Number, 2, 0) {
			return nil, fmt.Errorf("%w: it is OpenSearch %s; want 2 or later", errNotElasticsearch, version.Number)
		}
		return &product{openSearch: true, shardDoc: atLeast(version.Number, 3, 3)}, nil
	case version.Distribution == "opensearch" || strings.Contains(about.Tagline, "OpenSearch"):
		if !atLeast(version.Lucene, 9, 0) { // which came with OpenSearch 2
			return nil, fmt.Errorf("%w: it is OpenSearch with Lucene %s; want 2 or later", errNotElasticsearch, version.Lucene)
		}
		return &product{openSearch: true}, nil
	}
	return nil, errNotElasticsearch
}

// errOtherPaths refuses an answer in which OpenSearch has counted the values at all paths of a flat_object.
var errOtherPaths = fmt.Errorf("%w: OpenSearch cannot count or group the values at one path in JSON in this index; run lanternist rebuild, without the setting index.sort", query.ErrBadQuery)

// isOfOtherPath reports whether the key of a bucket, as JSON, is what OpenSearch writes for a value at another path.
func isOfOtherPath(key []byte) bool { return bytes.HasPrefix(key, []byte(`"java.lang.Object@`)) }

// compatibleVersion is what OpenSearch reports with compatibility.override_main_response_version.
const compatibleVersion = "7.10.2"

// atLeast reports whether a version such as 2.19.3 is major.minor or later.
func atLeast(version string, major, minor int) bool {
	var m, n int
	_, err := fmt.Sscanf(version, "%d.%d", &m, &n)
	return err == nil && (m > major || m == major && n >= minor)
}

// translate writes a request for OpenSearch.
func (p *product) translate(r call) call {
	if !p.openSearch {
		return r
	}
	body, _ := r.body.(map[string]any)
	switch {
	case strings.HasSuffix(r.path, "/_pit") && r.method == http.MethodDelete:
		r.path, r.body = "/_search/point_in_time", map[string]any{"pit_id": []any{body["id"]}}
	case strings.HasSuffix(r.path, "/_pit"):
		r.path = strings.TrimSuffix(r.path, "_pit") + "_search/point_in_time"
	case strings.HasSuffix(r.path, "/_search"):
		r.body = p.search(body)
	case r.path == "/_index_template/_simulate":
		body = maps.Clone(body)
		body["template"] = p.index(body["template"].(map[string]any))
		r.body = body
	case r.method == http.MethodPut && strings.Count(r.path, "/") == 1:
		r.body = p.index(body)
	}
	return r
}

func (p *product) search(body map[string]any) map[string]any {
	body = maps.Clone(body)
	if highlight, ok := body["highlight"].(object); ok {
		highlight = maps.Clone(highlight)
		highlight["max_analyzer_offset"] = highlight["max_analyzed_offset"]
		delete(highlight, "max_analyzed_offset")
		body["highlight"] = highlight
	}
	if knn, ok := body["knn"].(object); ok {
		delete(body, "knn")
		body["query"] = object{"knn": object{vectorField: object{"vector": knn["query_vector"], "k": knn["k"], "filter": knn["filter"]}}}
	}
	if keys, ok := body["sort"].([]any); ok && !p.shardDoc {
		last, isKey := keys[len(keys)-1].(object)
		if _, byPlace := last["_shard_doc"]; isKey && byPlace {
			body["sort"] = append(keys[:len(keys)-1:len(keys)-1], object{"_id": object{"order": "asc"}})
		}
	}
	return body
}

// index translates the settings and mappings of an index.
func (p *product) index(body map[string]any) map[string]any {
	body = maps.Clone(body)
	mappings := maps.Clone(body["mappings"].(map[string]any))
	vectors := false
	mappings["properties"] = p.properties(mappings["properties"].(properties), &vectors)
	body["mappings"] = mappings
	if vectors {
		settings := maps.Clone(body["settings"].(map[string]any))
		settings["index.knn"] = true
		if value, ok := settings[sourceVectorsSetting]; ok {
			delete(settings, sourceVectorsSetting)
			settings[sourceVectorsSettingOpenSearch] = value
		}
		body["settings"] = settings
	}
	return body
}

func (p *product) properties(all properties, vectors *bool) properties {
	all = maps.Clone(all)
	for name, value := range all {
		m, ok := value.(map[string]any)
		if !ok {
			continue
		}
		switch m["type"] {
		case "flattened":
			m = map[string]any{"type": "flat_object"}
		case "dense_vector":
			own := m["similarity"] == ownCosine
			if m = (map[string]any{"type": "knn_vector", "dimension": m["dims"]}); own { // the default engine needs a native library
				m["method"] = object{"name": "hnsw", "engine": "lucene", "space_type": "cosinesimil"}
			}
			*vectors = true
		}
		if below, ok := m["properties"].(properties); ok {
			m = maps.Clone(m)
			m["properties"] = p.properties(below, vectors)
		}
		all[name] = m
	}
	return all
}
