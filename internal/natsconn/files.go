package natsconn

import (
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nkeys"

	"github.com/lanternist/lanternist/internal/outgoing"
)

// Files are the options of a URL: the files of credentials and certificates.
type Files struct{ creds, ca, cert, key string }

// Read reads the options of a URL. hasUser reports whether the URL has a user or a token.
func (f *Files) Read(query, scheme string, hasUser bool) (problems []string) {
	return slices.Concat(f.read(query, scheme, hasUser))
}

// read returns unknown options apart. A journal only warns of them, because releases have accepted them.
func (f *Files) read(query, scheme string, hasUser bool) (unknown, problems []string) {
	options, err := url.ParseQuery(query)
	if err != nil {
		return nil, []string{"the options are not a list of name=value, separated by &"}
	}
	known := map[string]*string{"creds_file": &f.creds, "ca_file": &f.ca, "cert_file": &f.cert, "key_file": &f.key}
	for _, name := range slices.Sorted(maps.Keys(options)) {
		switch file := known[name]; {
		case file == nil:
			unknown = append(unknown, "there is no option "+strconv.Quote(name)+"; the options are "+strings.Join(slices.Sorted(maps.Keys(known)), ", "))
		case len(options[name]) > 1:
			problems = append(problems, "the option "+name+" is there twice")
		default:
			*file = options.Get(name)
		}
	}
	if scheme != "tls" && f.ca+f.cert+f.key != "" {
		problems = append(problems, "ca_file, cert_file and key_file need tls://")
	}
	if f.creds != "" && hasUser {
		problems = append(problems, "there are both a user and creds_file")
	}
	return unknown, problems
}

// Options checks the files, and returns the options of a connection. They are read again for each connection.
func (f *Files) Options() (options []nats.Option, err error) {
	if f.ca+f.cert+f.key != "" {
		trust, err := outgoing.TLS{CAFile: f.ca, CertFile: f.cert, KeyFile: f.key}.Trust()
		if err != nil {
			return nil, err
		}
		conf, _ := trust.Current() // while a file is invalid, connections use the former authorities
		authorities := func() (*x509.CertPool, error) { renewed, _ := trust.Current(); return renewed.RootCAs, nil }
		options = append(options, nats.Secure(conf), func(o *nats.Options) error { o.RootCAsCB = authorities; return nil })
	}
	if f.creds != "" {
		text, err := os.ReadFile(f.creds)
		if err != nil {
			return nil, fmt.Errorf("creds_file: %w", err)
		}
		if _, err := nkeys.ParseDecoratedUserNKey(text); err != nil {
			return nil, errors.New("creds_file: " + f.creds + " has no seed of a user; want a file that nsc generate creds writes")
		}
		options = append(options, nats.UserCredentials(f.creds))
	}
	return options, nil
}
