package demo

import (
	"errors"
	"net"
	"net/http"
)

// serve runs a server in the background. stop closes it, and waits for its end.
func serve(server *http.Server, listener net.Listener) (stop func() error) {
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	return func() error {
		err := server.Close()
		if failure := <-served; !errors.Is(failure, http.ErrServerClosed) {
			return errors.Join(err, failure)
		}
		return err
	}
}
