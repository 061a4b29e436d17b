package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
)

// A peer with several workers may write a change after a later one. So its documents are compared again.
const (
	comparisonsMax  = 5
	comparisonPause = 2 * time.Second
)

// compare returns an error unless the sink has exactly the documents of the query, in any form that means the same.
func (p *program) compare(ctx context.Context, what subject) error {
	want, err := loadDocuments(ctx, p.database.url, what.Truth)
	if err != nil {
		return err
	}
	for n := 1; ; n++ {
		var have held
		if p.to.sink == sinkElasticsearch {
			have, err = readIndex(ctx, p.stack.Elasticsearch(), p.prefix+what.Name)
		} else {
			have, err = readKeys(ctx, p.stack.Redis(), p.to.at)
		}
		if err != nil {
			return err
		}
		err = compareMeaning(want, have)
		if err == nil || p.reported != nil || n == comparisonsMax {
			return err
		}
		p.say("  comparing again: %v", err)
		if err := backoff.Sleep(ctx, comparisonPause); err != nil {
			return err
		}
	}
}

// readKeys reads the documents whose keys have a prefix. It leaves out the daemon's headers and tombstones.
func readKeys(ctx context.Context, url, prefix string) (_ held, err error) {
	client, err := openRedis(url)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, client.Close()) }()
	scan := client.Scan(ctx, 0, prefix+"*", comparedAtOnce).Iterator()
	keys := slices.Collect(scan.Vals(ctx))
	if err := scan.Err(); err != nil {
		return nil, fmt.Errorf("list keys: %w", err)
	}
	documents := held{}
	for some := range slices.Chunk(keys, comparedAtOnce) {
		values, err := client.MGet(ctx, some...).Result()
		if err != nil {
			return nil, fmt.Errorf("read documents: %w", err)
		}
		for i, value := range values {
			if body := bodyOf(value); body != "" {
				documents[strings.TrimPrefix(some[i], prefix)] = []byte(body)
			}
		}
	}
	return documents, nil
}

// compareMeaning returns an error for the first document that is missing or means something else, and for extra ones.
func compareMeaning(want []document, have held) error {
	for _, doc := range want {
		body, ok := have[doc.id]
		if !ok {
			return fmt.Errorf("document %s is missing", doc.id)
		}
		var wanted, got any
		if err := errors.Join(json.Unmarshal([]byte(doc.body), &wanted), json.Unmarshal(body, &got)); err != nil {
			return fmt.Errorf("document %s: %w", doc.id, err)
		}
		if meaning(wanted) != meaning(got) {
			return fmt.Errorf("document %s is %s, want %s", doc.id, body, doc.body)
		}
	}
	if len(have) != len(want) {
		return fmt.Errorf("the sink has %d documents, want %d", len(have), len(want))
	}
	return nil
}

// meaning returns a text that is equal for values that differ only in form: in the order of members and elements, in
// the spelling of times and numbers, or in a program's own members, whose names begin with an underscore.
func meaning(value any) string {
	var parts []string
	switch v := value.(type) {
	case map[string]any:
		for name, member := range v {
			if !strings.HasPrefix(name, "_") {
				parts = append(parts, name+":"+meaning(member))
			}
		}
		slices.Sort(parts)
		return "{" + strings.Join(parts, ",") + "}"
	case []any:
		for _, element := range v {
			parts = append(parts, meaning(element))
		}
		slices.Sort(parts)
		return "[" + strings.Join(parts, ",") + "]"
	case string:
		if t, err := time.Parse(time.RFC3339Nano, v); err == nil {
			return t.UTC().String()
		}
	}
	return fmt.Sprintf("%#v", value)
}
