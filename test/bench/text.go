package main

import (
	"context"
	"errors"
)

const catalogTable = "bench_catalog"

// The same products, with and without a text section.
var (
	textCatalog  = productsOf("catalog", catalogTable, textSection)
	plainCatalog = productsOf("plain_catalog", catalogTable, "")
)

// searchSinks are the sinks that can be searched.
var searchSinks = []string{sinkPostgres, sinkElasticsearch}

// fillCatalog creates the table of products, once for all workloads.
func fillCatalog(ctx context.Context, r *round) error {
	if r.catalogTable {
		return nil
	}
	r.catalogTable = true
	return r.database.createProducts(ctx, catalogTable, r.options.loadRows)
}

func fillRowsAndCatalog(ctx context.Context, r *round) error {
	return errors.Join(fillLoad(ctx, r), fillCatalog(ctx, r))
}

// measureLoadText measures the first load of a view with a text section. Its limit is the same view without. It loads
// the rows of the other workloads, and products, which consist of words.
func measureLoadText(ctx context.Context, r *round) (samples []sample, err error) {
	plainRows, textRows := itemsOf("plain_rows", loadTable), itemsOf("text_rows", loadTable)
	textRows.View += "text: {language: english}\n"
	for _, sink := range searchSinks {
		for _, both := range []struct {
			name        string
			plain, text subject
		}{{"rows", plainRows, textRows}, {"load", plainCatalog, textCatalog}} {
			plain, err := r.loadSettled(ctx, sink, both.name+"-plain-"+sink, both.plain)
			if err != nil {
				return nil, err
			}
			text, err := r.loadSettled(ctx, sink, both.name+"-text-"+sink, both.text)
			if err != nil {
				return nil, err
			}
			samples = append(samples, pair("plain", plain, text)...)
		}
	}
	return samples, nil
}

// loadSettled measures a first load, and then waits for the work that the sink has postponed.
func (r *round) loadSettled(ctx context.Context, sink, name string, what subject) (sample, error) {
	s, err := r.loadView(ctx, sink, name, what)
	if err != nil {
		return s, err
	}
	return s, r.settle(ctx, sink)
}

// settle makes a sink finish the work that earlier writes have left.
func (r *round) settle(ctx context.Context, sink string) error {
	if sink == sinkElasticsearch {
		return settleIndices(ctx, r.stack.Elasticsearch(), r.prefix)
	}
	return execAll(ctx, r.database.server, "CHECKPOINT")
}

// pair returns two samples that are compared only with each other. The first is the limit, and gets a name as such.
func pair(name string, limit, other sample) []sample {
	limit.Limit, limit.Sink, other.Sink = name, limit.Name, limit.Name
	limit.Apart, other.Apart = true, true
	return []sample{limit, other}
}
