package remote

import (
	"context"
	"maps"
	"net/url"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/eventstore/process/inspect"
)

// ProcessPath returns the path of a resource under /v1/processes. Dots are escaped too, because a key may be "..".
func ProcessPath(segments ...string) string {
	path := "/v1/processes"
	for _, s := range segments {
		path += "/" + strings.ReplaceAll(url.PathEscape(s), ".", "%2E")
	}
	return path
}

// Instances returns up to limit instances of a process, from as many pages as that takes.
func (c *Client) Instances(ctx context.Context, name string, filter url.Values, limit int) (*inspect.InstancePage, error) {
	all, query := &inspect.InstancePage{Instances: []inspect.InstanceRow{}}, maps.Clone(filter)
	for {
		var page inspect.InstancePage
		query.Set("limit", strconv.Itoa(min(limit-len(all.Instances), 1000)))
		if err := c.Get(ctx, ProcessPath(name), query, &page); err != nil {
			return nil, Refusal(err)
		}
		all.Instances, all.Total, all.Next = append(all.Instances, page.Instances...), page.Total, page.Next
		if page.Next == "" || len(all.Instances) >= limit {
			return all, nil
		}
		query.Set("cursor", page.Next)
	}
}

// Instance returns an instance with its inputs.
func (c *Client) Instance(ctx context.Context, name, key string) (*inspect.InstanceDetail, error) {
	d := &inspect.InstanceDetail{}
	return d, Refusal(c.Get(ctx, ProcessPath(name, key, "inputs"), nil, d))
}

// RecentInstances calls visit for up to limit instances, beginning with the one whose state changed last.
func (c *Client) RecentInstances(ctx context.Context, name string, limit int, visit func(*inspect.InstanceDetail) error) error {
	page, err := c.Instances(ctx, name, url.Values{"newest": {"true"}}, limit)
	if err != nil {
		return err
	}
	for _, r := range page.Instances {
		d, err := c.Instance(ctx, name, r.Key)
		if err != nil {
			return err
		}
		if err := visit(d); err != nil {
			return err
		}
	}
	return nil
}
