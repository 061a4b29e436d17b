package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/examples/shop"
)

// held has every document of an index by its id. It implements shop.Documents.
type held map[string][]byte

// Documents returns the documents with these ids that exist.
func (h held) Documents(_ context.Context, ids []string) (map[string][]byte, error) {
	found := make(map[string][]byte, len(ids))
	for _, id := range ids {
		if body, ok := h[id]; ok {
			found[id] = body
		}
	}
	return found, nil
}

// IDs calls visit with every id.
func (h held) IDs(_ context.Context, visit func(id string) error) error {
	for id := range h {
		if err := visit(id); err != nil {
			return err
		}
	}
	return nil
}

// readIndex reads an index page by page.
func readIndex(ctx context.Context, server, index string) (held, error) {
	if answer, code, err := exchange(ctx, http.MethodPost, server+"/"+index+"/_refresh", nil); err != nil || code != http.StatusOK {
		return nil, refused("refresh "+index, answer, code, err)
	}
	documents := held{}
	url, body := server+"/"+index+"/_search?scroll=1m", `{"size":5000,"sort":["_doc"]}`
	for {
		answer, code, err := exchange(ctx, http.MethodPost, url, strings.NewReader(body))
		if err != nil || code != http.StatusOK {
			return nil, refused("read "+index, answer, code, err)
		}
		var page struct {
			Scroll string `json:"_scroll_id"`
			Hits   struct {
				Hits []struct {
					ID     string          `json:"_id"`
					Source json.RawMessage `json:"_source"`
				}
			}
		}
		if err := json.Unmarshal(answer, &page); err != nil {
			return nil, fmt.Errorf("read %s: %w", index, err)
		}
		if len(page.Hits.Hits) == 0 {
			return documents, nil
		}
		for _, hit := range page.Hits.Hits {
			documents[hit.ID] = hit.Source
		}
		url, body = server+"/_search/scroll", fmt.Sprintf(`{"scroll":"1m","scroll_id":%q}`, page.Scroll)
	}
}

// compareAll compares every order in the sink with the source. Nothing may be written meanwhile.
func (d *ordersDaemon) compareAll(ctx context.Context) error {
	conn, err := pgx.Connect(ctx, d.database.url)
	if err != nil {
		return err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	if _, err := d.applied(ctx, conn); err != nil {
		return err
	}
	documents, err := readIndex(ctx, d.stack.Elasticsearch(), d.prefix+orders.Name)
	if err != nil {
		return err
	}
	return pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error {
		found, err := shop.CompareWith(ctx, tx, func(string) string { return orders.Truth },
			map[string]map[string]shop.Documents{orders.Name: {d.sink: documents}})
		if err == nil && !found.Equal() {
			err = fmt.Errorf("of %d documents %d differ, %d are missing and %d too many: %v", found.Compared, found.Different, found.Missing, found.Extra, found.Differences)
		}
		return err
	})
}
