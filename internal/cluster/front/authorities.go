package front

import (
	"crypto/tls"
	"fmt"
	"log/slog"
	"sync"

	"github.com/lanternist/lanternist/internal/cloud/outgoing"
)

// authorities has the certificates of cluster.ca_file, and follows changes of that file. It is safe for concurrent use.
type authorities struct {
	file string // "" for the system's authorities
	log  *slog.Logger

	mu      sync.Mutex
	conf    *tls.Config
	failure string // the last error that was logged
}

// current reads the file for a new connection. While the file is invalid, such as during a renewal, it returns the
// configuration with the former certificates.
func (a *authorities) current() *tls.Config {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := a.load(); err == nil {
		a.failure = ""
	} else if err.Error() != a.failure {
		a.failure = err.Error()
		a.log.Warn("authorities not reloaded; the former ones stay in use", "error", err)
	}
	return a.conf
}

func (a *authorities) load() error {
	conf, err := outgoing.TLS{CAFile: a.file}.Config()
	if err != nil {
		return fmt.Errorf("cluster.%w", err)
	}
	a.conf = conf
	return nil
}
