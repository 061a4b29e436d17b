package relay

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
)

// ReadOptions reads the options after the ? of an address. It returns those that are readable, and an error for the others.
func ReadOptions(query string) (values url.Values, errs []error) {
	values, err := url.ParseQuery(query)
	if err != nil {
		errs = append(errs, errors.New("the options after ? are not a list of name=value, separated by &"))
	}
	return values, errs
}

// OnlyOption returns the value of the only option that an address can have, and an error for each other option.
func OnlyOption(query, only string) (value string, errs []error) {
	values, errs := ReadOptions(query)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if name != only || len(values[name]) > 1 {
			errs = append(errs, fmt.Errorf("unknown or repeated option %q; there is %s", name, only))
		}
	}
	return values.Get(only), errs
}

// Endpoint returns the scheme, the host and the path of a URL, without a final slash. It returns nil unless the URL has
// a host, one of the schemes, and no user.
func Endpoint(text string, schemes ...string) *url.URL {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.User != nil || !slices.Contains(schemes, u.Scheme) {
		return nil
	}
	return &url.URL{Scheme: u.Scheme, Host: u.Host, Path: strings.TrimSuffix(u.Path, "/")}
}
