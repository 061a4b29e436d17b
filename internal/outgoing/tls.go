package outgoing

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"slices"
)

// ErrFingerprint means that the server's certificates do not match TLS.Fingerprint.
var ErrFingerprint = errors.New("no certificate of the server has the configured fingerprint")

// TLS configures which servers a client trusts, and how it identifies itself. The zero value is valid.
type TLS struct {
	// CAFile is a PEM file with the authorities to trust instead of the system's. Default: none.
	CAFile string
	// SystemToo trusts the system's authorities in addition to those of CAFile. Default: false.
	SystemToo bool
	// CertFile and KeyFile have the client's certificate. They are read for each connection, so a renewed certificate
	// needs no restart. Default: none.
	CertFile, KeyFile string
	// ServerName is the name that the server's certificate must have. Default: the host that is dialed.
	ServerName string
	// Fingerprint is the SHA-256 of a certificate in the server's chain. It replaces the checks of authority, name and
	// dates. Default: none.
	Fingerprint []byte
	// Insecure accepts any certificate, unless Fingerprint is set. Default: false.
	Insecure bool
}

// Config reads the files, and returns a new configuration. An error begins with the setting, such as "ca_file: ". Its
// authorities never change, so the daemon connects through a Trust.
func (t TLS) Config() (*tls.Config, error) {
	conf := defaultTLS()
	conf.ServerName, conf.InsecureSkipVerify = t.ServerName, t.Insecure
	if t.CAFile != "" {
		var err error
		if conf.RootCAs, err = t.authorities(); err != nil {
			return nil, fmt.Errorf("ca_file: %w", err)
		}
	}
	if (t.CertFile == "") != (t.KeyFile == "") {
		return nil, errors.New("cert_file and key_file: one is missing; set both or neither")
	}
	if t.CertFile != "" {
		if _, err := t.certificate(nil); err != nil {
			return nil, err
		}
		conf.GetClientCertificate = t.certificate
	}
	if len(t.Fingerprint) > 0 {
		conf.InsecureSkipVerify, conf.VerifyConnection = true, t.verifyFingerprint
	}
	return conf, nil
}

// TrustOnly returns a configuration that trusts the certificates in a PEM text, for a server with the given name. If
// the text has no certificate, it trusts no server.
func TrustOnly(pem []byte, serverName string) *tls.Config {
	conf := defaultTLS()
	conf.RootCAs, conf.ServerName = x509.NewCertPool(), serverName
	conf.RootCAs.AppendCertsFromPEM(pem)
	return conf
}

func defaultTLS() *tls.Config { return &tls.Config{MinVersion: tls.VersionTLS12} }

func (t TLS) authorities() (*x509.CertPool, error) {
	pem, err := os.ReadFile(t.CAFile)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	if t.SystemToo {
		if pool, err = x509.SystemCertPool(); err != nil {
			return nil, fmt.Errorf("read the system's authorities: %w", err)
		}
	}
	if !pool.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("no certificate in %s; it must be in PEM format", t.CAFile)
	}
	return pool, nil
}

func (t TLS) certificate(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
	pair, err := tls.LoadX509KeyPair(t.CertFile, t.KeyFile)
	if err != nil {
		return nil, fmt.Errorf("cert_file and key_file: %w", err)
	}
	return &pair, nil
}

// verifyFingerprint follows the signatures from the server's own certificate. Anyone can send a copy of the others.
func (t TLS) verifyFingerprint(state tls.ConnectionState) error {
	sent := state.PeerCertificates[:min(len(state.PeerCertificates), chainMax)]
	chain := slices.Clone(sent[:min(len(sent), 1)])
	for i := 0; i < len(chain); i++ {
		if sum := sha256.Sum256(chain[i].Raw); bytes.Equal(sum[:], t.Fingerprint) {
			return nil
		}
		for _, signer := range sent {
			if !slices.Contains(chain, signer) && chain[i].CheckSignatureFrom(signer) == nil {
				chain = append(chain, signer)
			}
		}
	}
	return ErrFingerprint
}

// chainMax is how many certificates of a server are compared with a fingerprint.
const chainMax = 16
