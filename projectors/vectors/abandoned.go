package vectors

import "context"

// abandonedMax is how many requests to an embedder continue after their searches have stopped waiting.
const abandonedMax = 4

// exchangeDetached is exchange, but its request may continue after ctx has ended, until requestTimeout. Ollama stops
// loading a model when the client disconnects, so canceled searches would never load it. A late answer is dropped.
func (c caller) exchangeDetached(ctx context.Context, body request) ([][]float32, error) {
	var vectors [][]float32
	var err error
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	go func() {
		defer stop()
		vectors, err = c.exchange(running, body)
	}()
	select {
	case <-running.Done():
		return vectors, err
	case <-ctx.Done():
	}
	select {
	case c.abandoned <- struct{}{}:
		context.AfterFunc(running, func() { <-c.abandoned })
	default:
		stop()
	}
	return nil, context.Cause(ctx)
}
