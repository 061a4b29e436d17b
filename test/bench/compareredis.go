package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/redis/go-redis/v9"
)

// comparedAtOnce is how many documents a comparison holds in memory.
const comparedAtOnce = 1000

// compareRedis compares every document of a view without lookups with its query. It reads Redis itself, because the API
// would compose a missing document. The query must have the fields in the view's order.
func (r *round) compareRedis(ctx context.Context, what subject) (err error) {
	r.say("  comparing all documents …")
	client, err := openRedis(r.stack.Redis())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, client.Close()) }()
	prefix, want := r.place(sinkRedis, what).at, 0
	err = eachDocuments(ctx, r.database.url, what.Truth, func(documents []document) error {
		want += len(documents)
		return compareValues(ctx, client, prefix, documents)
	})
	if err != nil {
		return fmt.Errorf("compare documents: %w", err)
	}
	have, keys := 0, client.Scan(ctx, 0, prefix+"*", comparedAtOnce).Iterator()
	for range keys.Vals(ctx) {
		have++
	}
	if err := keys.Err(); err != nil {
		return fmt.Errorf("count documents: %w", err)
	}
	if have != want {
		return fmt.Errorf("the sink has %d documents, want %d", have, want)
	}
	return nil
}

// eachDocuments passes the rows of a query to visit, up to comparedAtOnce in each call.
func eachDocuments(ctx context.Context, url, truth string, visit func([]document) error) error {
	conn, err := pgx.Connect(ctx, url)
	if err != nil {
		return err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	rows, _ := conn.Query(ctx, truth) // ForEachRow returns the error
	var doc document
	var batch []document
	_, err = pgx.ForEachRow(rows, []any{&doc.id, &doc.body}, func() error {
		if batch = append(batch, doc); len(batch) < comparedAtOnce {
			return nil
		}
		defer func() { batch = batch[:0] }()
		return visit(batch)
	})
	if err != nil || len(batch) == 0 {
		return err
	}
	return visit(batch)
}

// compareValues returns an error unless the key of each document has that document, after the header of its value.
func compareValues(ctx context.Context, client *redis.Client, prefix string, documents []document) error {
	keys := make([]string, len(documents))
	for i, doc := range documents {
		keys[i] = prefix + doc.id
	}
	values, err := client.MGet(ctx, keys...).Result()
	if err != nil {
		return err
	}
	var want bytes.Buffer
	for i, doc := range documents {
		want.Reset()
		if err := json.Compact(&want, []byte(doc.body)); err != nil {
			return err
		}
		if body := bodyOf(values[i]); body != want.String() {
			return fmt.Errorf("document %s is %q, want %q", doc.id, body, &want)
		}
	}
	return nil
}

// bodyOf returns the document in a value that MGET has returned. It is "" for a missing key and for a tombstone.
func bodyOf(value any) string {
	text, _ := value.(string)
	if start := strings.IndexByte(text, '{'); start >= 0 {
		return text[start:]
	}
	return ""
}
