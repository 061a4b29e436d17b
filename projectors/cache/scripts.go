package cache

import (
	"context"
	_ "embed"
	"errors"

	"github.com/redis/go-redis/v9"
)

//go:embed scripts/write.lua
var writeSource string

//go:embed scripts/lookup.lua
var lookupSource string

//go:embed scripts/promote.lua
var promoteSource string

//go:embed scripts/checkpoint.lua
var checkpointSource string

//go:embed scripts/prune.lua
var pruneSource string

//go:embed scripts/commands.lua
var commandsSource string

//go:embed scripts/evictions.lua
var evictionsSource string

//go:embed scripts/fence.lua
var fenceSource string

//go:embed scripts/term.lua
var termSource string

var (
	writeScript      = newChangeScript(writeSource)
	lookupScript     = redis.NewScript(lookupSource)
	promoteScript    = newChangeScript(promoteSource)
	checkpointScript = newChangeScript(checkpointSource)
	pruneScript      = newChangeScript(pruneSource)
	commandsScript   = newChangeScript(commandsSource)
	evictionsScript  = newChangeScript(evictionsSource)
	fenceScript      = redis.NewScript(fenceSource)
)

// script is a *redis.Script; commandsOf explains why that type is hidden.
type script interface{ Hash() string }

// changeScript is a script that changes a view. Its fenced form first compares the view's term.
type changeScript struct{ plain, fenced script }

func newChangeScript(source string) changeScript {
	return changeScript{redis.NewScript(source), redis.NewScript(termSource + source)}
}

// scriptLost is the answer of the scripts if the generation has lost data.
const scriptLost = -1

// runScript runs a script, sending its source only when Redis does not have it.
func runScript(ctx context.Context, c *Client, s script, keys []string, args ...any) *redis.Cmd {
	return s.(*redis.Script).Run(ctx, commandsOf(c), keys, args...)
}

// isNoScript reports whether Redis has to be sent a script's source.
func isNoScript(err error) bool {
	return errors.Is(err, redis.ErrNoScript) || redis.HasErrorPrefix(err, "NOSCRIPT")
}
