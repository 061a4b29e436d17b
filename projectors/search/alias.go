package search

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/projectors/sink"
)

// aliasAction is one action of an alias request, by its name.
type aliasAction map[string]map[string]any

// aliasResult is Elasticsearch's answer to one action.
type aliasResult struct {
	Action struct {
		Type string `json:"type"`
	} `json:"action"`
	Status int    `json:"status"`
	Error  *cause `json:"error"`
}

// addAlias returns the action that creates an alias which hides the checkpoint.
func addAlias(index, alias string, hidden bool) aliasAction {
	return aliasAction{"add": {"index": index, "alias": alias, "filter": hideCheckpoint(), "is_hidden": hidden}}
}

// removeAlias returns the action that removes an alias. With mustExist, the whole request fails if the alias is missing.
func removeAlias(index, alias string, mustExist bool) aliasAction {
	return aliasAction{"remove": {"index": index, "alias": alias, "must_exist": mustExist}}
}

// updateAliases applies all actions in one change of the cluster state, so no reader sees only some of them. Actions of
// other views may be applied with them.
func (c *Client) updateAliases(ctx context.Context, actions ...aliasAction) error {
	results, err := c.aliases.do(ctx, actions)
	if err != nil {
		return err
	}
	for _, r := range results {
		if r.Action.Type == "add" && r.Error != nil {
			return &statusError{status: r.Status, kind: r.Error.Type, reason: r.Error.text()}
		}
	}
	return nil
}

// changeAliases sends the actions of several calls of updateAliases.
func (c *Client) changeAliases(ctx context.Context, calls [][]aliasAction) ([][]aliasResult, error) {
	var answer struct {
		Acknowledged bool          `json:"acknowledged"`
		Results      []aliasResult `json:"action_results"` // one for each action; absent before Elasticsearch 8.14
	}
	actions := slices.Concat(calls...)
	err := c.do(ctx, esapi.IndicesUpdateAliasesRequest{Body: jsonBody{object{"actions": actions}}}, &answer)
	if err != nil {
		return nil, err
	}
	if !answer.Acknowledged {
		return nil, errors.New("the cluster did not acknowledge the alias in time")
	}
	results := make([][]aliasResult, len(calls))
	if len(answer.Results) != len(actions) {
		return results, nil
	}
	for i, call := range calls {
		results[i], answer.Results = answer.Results[:len(call)], answer.Results[len(call):]
	}
	return results, nil
}

// aliasIsOurs returns a fatal error when the view's alias points to an index that is not one of the view's, or when an
// index has the alias's name: something else has moved the one or created the other. Neither is removed here. listed is
// the result of list.
func (s *Store) aliasIsOurs(listed map[string]indexState) error {
	for index, state := range listed {
		_, behind := state.Aliases[s.names.alias]
		switch {
		case !behind && index != s.names.alias, s.names.owns(index):
		case index == s.names.alias:
			return foreignIndexError{sink.Fatalf(s.client.otherPrefix()+"; or make the name free",
				"%w: there is an index named %s, where the view's alias is to be", sink.ErrNameTaken, index), s}
		default:
			return foreignIndexError{sink.Fatalf(fmt.Sprintf(`%s; or, if the alias was moved there by mistake: curl -X POST %s/_aliases -H 'Content-Type: application/json' -d '{"actions":[{"remove":{"index":%q,"alias":%q}}]}'`,
				s.client.otherPrefix(), s.client.shown(), index, s.names.alias),
				"%w: alias %s points to index %s, which is not one of view %s", sink.ErrNameTaken, s.names.alias, index, s.view), s}
		}
	}
	return nil
}

// otherPrefix returns the hint for a name that another program uses.
func (c *Client) otherPrefix() string {
	return fmt.Sprintf("set another elasticsearch.prefix, such as %slanternist-, and start the daemon with it", c.cfg.Prefix)
}

// shown returns the address of a node without credentials, for a command that a person runs.
func (c *Client) shown() string {
	u, err := url.Parse(c.cfg.URLs[0])
	if err != nil {
		return "http://elasticsearch:9200"
	}
	u.User = nil
	return strings.TrimSuffix(u.String(), "/")
}
