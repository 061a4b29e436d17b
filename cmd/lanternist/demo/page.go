package demo

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"sync"
)

// startPage starts the example page, with its own database and daemon. It returns the page's URL, and a function that
// stops it. If the page fails, the demo prints the error and continues; the URL is then empty.
func (c *demonstration) startPage(ctx context.Context) (url string, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	ready := make(chan string, 1)
	var running sync.WaitGroup
	running.Go(func() {
		defer close(ready)
		if err := c.runPage(ctx, ready); err != nil && ctx.Err() == nil {
			c.say("The example page is not available, and the demo continues without it: %s", strings.ReplaceAll(err.Error(), "\n", "; "))
		}
	})
	return <-ready, func() {
		cancel()
		running.Wait()
	}
}

// runPage runs the page until ctx ends. It sends the URL when the page works.
func (c *demonstration) runPage(ctx context.Context, ready chan<- string) (err error) {
	database, err := createDatabase(ctx, c.cfg.Source.URL.Reveal(), "storefront")
	if err != nil {
		return err
	}
	page, err := StartPage(ctx, PageOptions{
		Database: database, Dir: filepath.Join(filepath.Dir(c.cfg.File), "storefront"), API: FreeAddress(ctx, "127.0.0.1:0"),
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, page.Close()) }()
	return page.RunDaemon(ctx, c.Log, func() { ready <- page.URL })
}
