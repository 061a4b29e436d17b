package route

import (
	"bytes"
	"crypto/tls"
	"errors"
	"log/slog"
	"sync"

	"github.com/lanternist/lanternist/internal/yamlfile"
)

// certificateFiles is a TLS certificate that is reloaded when its files change. It is safe for concurrent use.
type certificateFiles struct {
	certFile, keyFile string
	log               *slog.Logger

	mu              sync.Mutex
	pair            *tls.Certificate
	certPEM, keyPEM []byte // of pair
	failure         string // the last error that was logged
}

func loadCertificate(certFile, keyFile string, log *slog.Logger) (*certificateFiles, error) {
	c := &certificateFiles{certFile: certFile, keyFile: keyFile, log: log}
	_, err := c.load()
	return c, err
}

// get implements tls.Config.GetCertificate. It reads the files for each handshake, which is much slower than the reads.
// If they are not a valid pair, as between the writes of a renewal, it returns the previous certificate.
func (c *certificateFiles) get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	changed, err := c.load()
	switch {
	case err == nil:
		if c.failure = ""; changed {
			c.log.Info("certificate reloaded", "file", c.certFile)
		}
	case err.Error() != c.failure:
		c.failure = err.Error()
		c.log.Warn("certificate not reloaded; the former one stays in use", "file", c.certFile, "error", err)
	}
	return c.pair, nil
}

// load replaces the pair if the files have changed, and reports whether it has.
func (c *certificateFiles) load() (bool, error) {
	certPEM, certErr := yamlfile.ReadText(c.certFile)
	keyPEM, keyErr := yamlfile.ReadText(c.keyFile)
	if err := errors.Join(certErr, keyErr); err != nil {
		return false, err
	}
	if c.pair != nil && bytes.Equal(certPEM, c.certPEM) && bytes.Equal(keyPEM, c.keyPEM) {
		return false, nil
	}
	pair, err := tls.X509KeyPair(certPEM, keyPEM)
	if err != nil {
		return false, err
	}
	c.pair, c.certPEM, c.keyPEM = &pair, certPEM, keyPEM
	return true, nil
}
