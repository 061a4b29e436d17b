package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/test/devstack"
)

const serviceMeilisearch = "meilisearch"

// searchPeers are the engines that a shop could use in place of Lanternist. For an end user, they apply a filter.
var searchPeers = []struct {
	name string
	load func(context.Context, *round, []document) (searcher, error)
}{{serviceMeilisearch, loadMeilisearch}, {"plain", loadPlainIndex}}

type object = map[string]any

// meilisearchIndex has Meilisearch's default ranking and corrections.
type meilisearchIndex struct {
	server devstack.Meilisearch
	path   string
}

func loadMeilisearch(ctx context.Context, r *round, documents []document) (searcher, error) {
	m := meilisearchIndex{devstack.Meilisearch(r.stack.URL(serviceMeilisearch)), "/indexes/" + r.prefix + "products"}
	err := m.server.Change(ctx, http.MethodPatch, m.path+"/settings", map[string][]string{
		"searchableAttributes": {"name", "description"}, "sortableAttributes": {"sold"},
		"filterableAttributes": {"brand", "category", "seller", "price"},
	})
	for some := range slices.Chunk(documents, 250_000) { // a request may have 100 MB
		bodies := make([]json.RawMessage, len(some))
		for i, d := range some {
			bodies[i] = json.RawMessage(d.body)
		}
		if err == nil {
			err = m.server.Change(ctx, http.MethodPost, m.path+"/documents?primaryKey=id", bodies)
		}
	}
	return m, err
}

func (m meilisearchIndex) search(ctx context.Context, kind searchKind, text string) (int, error) {
	request := object{"q": text, "limit": 10}
	if kind.facets {
		request["facets"] = []string{"brand", "category"}
	}
	switch {
	case kind.filter:
		request["filter"] = "price < 500"
	case kind.user:
		request["filter"] = "seller = user-0"
	case kind.popular:
		request["sort"] = []string{"sold:desc"}
	}
	var answer struct{ Hits []struct{} }
	err := m.server.Call(ctx, http.MethodPost, m.path+"/search", request, &answer)
	return len(answer.Hits), err
}

func (m meilisearchIndex) rename(ctx context.Context, p product) error {
	return m.server.Call(ctx, http.MethodPut, m.path+"/documents", []product{p}, new(struct{}))
}

// plainIndex is the URL of an index of Elasticsearch that stores prefixes. Its searches correct no typo.
type plainIndex string

func loadPlainIndex(ctx context.Context, r *round, documents []document) (searcher, error) {
	index := plainIndex(r.stack.Elasticsearch() + "/" + r.prefix + "plain-products")
	text, keyword := object{"type": "text", "index_prefixes": object{"min_chars": 1}}, object{"type": "keyword"}
	err := index.call(ctx, http.MethodPut, "", object{"mappings": object{"properties": object{
		"name": text, "description": text, "brand": keyword, "category": keyword, "seller": keyword,
	}}}, new(struct{}))
	if err != nil {
		return nil, err
	}
	t := task{Elasticsearch: r.stack.Elasticsearch(), Prefix: r.prefix, Subject: subject{Name: "plain-products"}, Writers: 2}
	if _, err := sendBulks(ctx, t, "", bulkBodies(documents, 0), len(documents)); err != nil {
		return nil, err
	}
	if err := index.call(ctx, http.MethodPost, "/_refresh", nil, new(struct{})); err != nil {
		return nil, err
	}
	return index, r.settle(ctx, sinkElasticsearch)
}

// call sends a request, which may be nil, and decodes the answer.
func (x plainIndex) call(ctx context.Context, method, path string, request object, into any) (err error) {
	var body []byte
	if request != nil {
		if body, err = json.Marshal(request); err != nil {
			return err
		}
	}
	answer, code, err := exchange(ctx, method, string(x)+path, bytes.NewReader(body))
	if err != nil || code != http.StatusOK {
		return refused(method+" "+path, answer, code, err)
	}
	return json.Unmarshal(answer, into)
}

func (x plainIndex) search(ctx context.Context, kind searchKind, text string) (int, error) {
	must, typed := []object{}, strings.Fields(text)
	for i, word := range typed { // each word may be in either field
		way := "best_fields"
		if i == len(typed)-1 && !strings.HasSuffix(text, " ") {
			way = "bool_prefix"
		}
		must = append(must, object{"multi_match": object{"query": word, "type": way, "fields": []string{"name^3", "description"}}})
	}
	conditions := object{"must": must}
	request := object{"size": 10, "query": object{"bool": conditions}}
	if kind.facets {
		request["aggs"] = object{"brand": object{"terms": object{"field": "brand"}}, "category": object{"terms": object{"field": "category"}}}
	}
	switch {
	case kind.filter:
		conditions["filter"] = object{"range": object{"price": object{"lt": 500}}}
	case kind.user:
		conditions["filter"] = object{"term": object{"seller": "user-0"}}
	case kind.popular:
		request["query"] = object{"function_score": object{"query": request["query"], "field_value_factor": object{"field": "sold", "modifier": "ln2p"}}}
	}
	var answer struct{ Hits struct{ Hits []struct{} } }
	err := x.call(ctx, http.MethodPost, "/_search", request, &answer)
	return len(answer.Hits.Hits), err
}

func (x plainIndex) rename(ctx context.Context, p product) error {
	return x.call(ctx, http.MethodPost, fmt.Sprint("/_update/", p.ID), object{"doc": p}, new(struct{}))
}
