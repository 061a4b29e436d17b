package main

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/output"
)

type stepDownCmd struct {
	configFlag
	To    string `placeholder:"NODE" help:"The node that is to become the leader. Default: any node that is ready."`
	Adopt bool   `help:"Store the settings of the node in --to as those of the cluster. Nodes with other settings take no duty until they are restarted with these."`
	JSON  bool   `help:"Print the outcome as JSON."`
}

// Run asks the cluster for another leader, and waits until it answers.
func (c *stepDownCmd) Run(a *app) error {
	if c.Adopt && c.To == "" {
		return badInput(errors.New("--adopt needs --to with the node whose settings are to be stored"))
	}
	_, client, err := c.connect()
	if err != nil {
		return err
	}
	query := url.Values{}
	setQuery(query, "to", c.To)
	setFlag(query, "adopt", c.Adopt)
	var done wire.Succession
	err = client.Do(a.ctx, http.MethodPost, "/v1/cluster/step-down", query, &done)
	switch {
	case errors.Is(err, remote.ErrNoDaemon):
		return fmt.Errorf("%w; use the configuration of a node that runs", err)
	case err != nil:
		return remote.Refusal(err, http.StatusNotImplemented)
	case c.JSON:
		return output.JSON(a.stdout, done)
	}
	if done.From != "" {
		fmt.Fprint(a.stdout, output.Escapef("node %s has stepped down\n", done.From))
	}
	fmt.Fprint(a.stdout, output.Escapef("node %s is the leader, in term %d\n", done.Leader, done.Term))
	return nil
}
