package front

import (
	"crypto/x509"
	"fmt"
	"log/slog"
	"os"
	"sync"
)

// authorities has the certificates of cluster.ca_file, and follows changes of that file. It is safe for concurrent use.
type authorities struct {
	file string // "" for the system's authorities
	log  *slog.Logger

	mu      sync.Mutex
	pool    *x509.CertPool
	failure string // the last error that was logged
}

// current reads the file for a new connection. While the file is invalid, such as during a renewal, it returns the
// former certificates. It returns nil for the system's.
func (a *authorities) current() *x509.CertPool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := a.load(); err == nil {
		a.failure = ""
	} else if err.Error() != a.failure {
		a.failure = err.Error()
		a.log.Warn("authorities not reloaded; the former ones stay in use", "error", err)
	}
	return a.pool
}

func (a *authorities) load() error {
	if a.file == "" {
		return nil
	}
	pem, err := os.ReadFile(a.file)
	if err != nil {
		return fmt.Errorf("cluster.ca_file: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(pem) {
		return fmt.Errorf("cluster.ca_file: %s has no certificate in PEM format", a.file)
	}
	a.pool = pool
	return nil
}
