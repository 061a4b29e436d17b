package search

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/views/query"
)

// openPointInTime opens a point in time of what an alias shows now, and returns its id. It expires if it is not used
// for keepAlive.
func (c *Client) openPointInTime(ctx context.Context, alias string, keepAlive time.Duration) (string, error) {
	var answer struct {
		ID  string `json:"id"`
		PIT string `json:"pit_id"` // of OpenSearch
	}
	err := c.do(ctx, esapi.OpenPointInTimeRequest{Index: []string{alias}, KeepAlive: duration(keepAlive)}, &answer)
	return cmp.Or(answer.ID, answer.PIT), err
}

// closePointInTime closes a point in time. It is no error if that no longer exists.
func (c *Client) closePointInTime(ctx context.Context, id string) error {
	err := c.do(ctx, esapi.ClosePointInTimeRequest{Body: jsonBody{object{"id": id}}}, nil)
	if err != nil && statusOf(err) != http.StatusNotFound {
		return fmt.Errorf("close point in time: %w", err)
	}
	return nil
}

// checkPointInTime returns an error unless a point in time has documents of this view and of no other. Its id comes
// from a cursor, which a reader can edit. Elasticsearch is asked only if another process has opened it.
func (s *Store) checkPointInTime(ctx context.Context, id string) error {
	if s.client.cursors.has(s.names.alias, id) {
		return nil
	}
	answer, err := s.search(ctx, object{
		"size": 0, "track_total_hits": false, "pit": object{"id": id},
		"aggs": object{"indices": object{"terms": object{"field": "_index", "size": 2}}},
	})
	if err != nil {
		return err
	}
	indices := answer.Facets["indices"].Buckets
	var index string
	if len(indices) != 1 || json.Unmarshal(indices[0].Key, &index) != nil || !s.names.owns(index) {
		return fmt.Errorf("%w: cursor is not one of this view", query.ErrBadQuery)
	}
	return nil
}

// releaseTimeout bounds what a reader waits for a point in time to be closed.
const releaseTimeout = 2 * time.Second

// release closes a point in time that is no longer used, also after the reader's context has ended. It ignores an
// error, because the point in time expires by itself.
func (c *Client) release(ctx context.Context, id string) {
	c.cursors.use("", id, "")
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
	defer cancel()
	_ = c.closePointInTime(ctx, id)
}

// duration writes a time span the way Elasticsearch reads it.
func duration(d time.Duration) string { return fmt.Sprintf("%dms", d.Milliseconds()) }
