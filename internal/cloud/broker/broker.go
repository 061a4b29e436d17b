// Package broker has what the addresses of several brokers have in common: the login in a URL, and the files of
// certificates.
package broker

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/url"
	"os"
	"strings"
)

// CutBefore cuts s before the first of the characters.
func CutBefore(s, characters string) (before, rest string) {
	if i := strings.IndexAny(s, characters); i >= 0 {
		return s[:i], s[i:]
	}
	return s, ""
}

// Login reads "user:password" from a URL. The password can be in secret instead. Login calls problem for each mistake.
func Login(login, secret string, problem func(format string, args ...any)) (user, password string) {
	user, password, _ = strings.Cut(login, ":")
	user, errUser := url.PathUnescape(user)
	password, errPassword := url.PathUnescape(password)
	if errUser != nil || errPassword != nil {
		problem("the user or the password has a %% that is not part of a percent-encoded character: write it as %%25")
	}
	if password != "" && secret != "" {
		problem("both the URL and the secret have a password")
	}
	return user, password + secret
}

// TLS returns a configuration with the authorities in caFile and the certificate in certFile and keyFile. It omits files
// whose names are empty. The certificate is read for each connection, so a renewed one needs no restart.
func TLS(caFile, certFile, keyFile string) (*tls.Config, error) {
	conf := &tls.Config{MinVersion: tls.VersionTLS12}
	if caFile != "" {
		pem, err := os.ReadFile(caFile)
		if err != nil {
			return nil, fmt.Errorf("ca_file: %w", err)
		}
		conf.RootCAs = x509.NewCertPool()
		if !conf.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("ca_file: no certificate in %s", caFile)
		}
	}
	if certFile != "" || keyFile != "" {
		conf.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			pair, err := tls.LoadX509KeyPair(certFile, keyFile)
			if err != nil {
				return nil, fmt.Errorf("cert_file and key_file: %w", err)
			}
			return &pair, nil
		}
		if _, err := conf.GetClientCertificate(nil); err != nil {
			return nil, err
		}
	}
	return conf, nil
}
