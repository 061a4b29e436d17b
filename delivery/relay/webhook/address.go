package webhook

import (
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/secret"
)

const (
	secretPrefix = "whsec_"
	// secretHeaderBytes limits the names and values of all secret headers.
	secretHeaderBytes = 16 << 10
)

// parse returns the URL and the keys of an address. Its error names all problems, and contains no part of a secret.
func parse(address relay.Address) (u *url.URL, keys [][]byte, err error) {
	var problems []string
	if err := secret.CheckURLs(address.URL); err != nil {
		problems = append(problems, err.Error())
	} else if u, err = url.Parse(address.URL); err != nil {
		problems = append(problems, "not a valid URL")
	} else {
		problems = append(problems, wrongParts(u)...)
	}
	if len(problems) > 0 {
		problems[len(problems)-1] += ": write a URL such as https://partner.example/hooks"
	}
	for secret := range strings.FieldsSeq(address.Secret) {
		text, hasPrefix := strings.CutPrefix(secret, secretPrefix)
		key, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(text, "="))
		if err != nil || !hasPrefix || len(key) == 0 {
			problems = append(problems, "the secret is not "+secretPrefix+" and a key in base64: make one with `echo "+secretPrefix+"$(openssl rand -base64 32)`")
			break
		}
		keys = append(keys, key)
	}
	if address.Endpoint != "" {
		problems = append(problems, "webhooks have no endpoint beside the URL: remove it")
	}
	problems = append(problems, wrongHeaders(address.SecretHeaders, u)...)
	if len(problems) > 0 {
		return nil, nil, errors.New("webhook: " + strings.Join(problems, "; "))
	}
	return u, keys, nil
}

func wrongParts(u *url.URL) (problems []string) {
	if u.Scheme != "http" && u.Scheme != "https" {
		problems = append(problems, "the URL does not begin with http:// or https://")
	}
	if u.Hostname() == "" || strings.Contains(u.Host, ",") {
		problems = append(problems, "the URL does not have one host")
	}
	if port, err := strconv.ParseUint(u.Port(), 10, 16); u.Port() != "" && (err != nil || port == 0) {
		problems = append(problems, "the port of the URL is not between 1 and 65535")
	}
	return problems
}

// wrongHeaders returns the problems of secret headers. u may be nil.
func wrongHeaders(headers map[string]string, u *url.URL) (problems []string) {
	seen, size := map[string]bool{}, 0
	for _, name := range slices.Sorted(maps.Keys(headers)) {
		value, canonical := headers[name], http.CanonicalHeaderKey(name)
		switch err := relay.CheckHeaderName(name); {
		case err != nil:
			problems = append(problems, "secret_headers: "+err.Error())
		case seen[canonical]:
			problems = append(problems, "secret_headers: "+name+" is set twice; names are compared without case")
		case strings.TrimSpace(value) == "" || hasControl(value):
			problems = append(problems, "secret_headers: "+name+" is empty, or has a line break or another control character")
		case canonical == "Authorization" && u != nil && u.User != nil:
			problems = append(problems, "secret_headers: "+name+" would replace the user and password in the URL: remove one of the two")
		}
		seen[canonical], size = true, size+len(name)+len(value)
	}
	if size > secretHeaderBytes {
		problems = append(problems, fmt.Sprintf("secret_headers: they have %d bytes, and may have at most %d", size, secretHeaderBytes))
	}
	return problems
}
