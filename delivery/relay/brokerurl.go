package relay

import (
	"fmt"
	"maps"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// URLProblems collects the mistakes of an address.
type URLProblems []string

// Add adds a mistake.
func (p *URLProblems) Add(format string, args ...any) { *p = append(*p, fmt.Sprintf(format, args...)) }

// Err returns an error with all mistakes and the correct form, or nil if there are none.
func (p *URLProblems) Err(kind, form string) error {
	if len(*p) == 0 {
		return nil
	}
	return fmt.Errorf("%s address: %s: want %s", kind, strings.Join(*p, "; "), form)
}

// BrokerURL has the parts of a URL, still percent-encoded. Unlike url.URL, it can have a list of hosts.
type BrokerURL struct{ login, Hosts, Path, Query string }

// SplitURL divides the text after "://". It returns false if the end of the password is ambiguous.
func SplitURL(text string, problems *URLProblems) (u BrokerURL, ok bool) {
	end := strings.IndexAny(text+"/", "/?#")
	authority, rest := text[:end], text[end:]
	if strings.ContainsAny(rest, "@#") {
		problems.Add("a special character in the user or the password is not percent-encoded, such as / (%%2F), ? (%%3F), # (%%23) or @ (%%40)")
		return u, false
	}
	at := strings.LastIndex(authority, "@")
	u.login, u.Hosts = authority[:max(at, 0)], authority[at+1:]
	u.Path, u.Query, _ = strings.Cut(rest, "?")
	return u, true
}

// Login returns the user and the password. The password can be in secret instead.
func (u BrokerURL) Login(secret string, problems *URLProblems) (user, password string) {
	user, password, _ = strings.Cut(u.login, ":")
	user, errUser := url.PathUnescape(user)
	password, errPassword := url.PathUnescape(password)
	if errUser != nil || errPassword != nil {
		problems.Add("the user or the password has a %% that is not part of a percent-encoded character: write it as %%25")
	}
	if password != "" && secret != "" {
		problems.Add("both the URL and the secret have a password")
	}
	return user, password + secret
}

// hasPort matches a colon that is not within the brackets of an IPv6 address.
var hasPort = regexp.MustCompile(`:[^\]:]*$`)

// SplitHost divides "host" or "host:port". The host is "" if the text is neither. The port is "" if the text has none.
// portOK is false if the text has a port that is not a number from 1 to 65535.
func SplitHost(text string) (host, port string, portOK bool) {
	if !hasPort.MatchString(text) {
		return strings.Trim(text, "[]"), "", true
	}
	host, port, _ = net.SplitHostPort(text) // "" if it is not valid
	number, err := strconv.Atoi(port)
	return host, port, err == nil && number >= 1 && number <= 65535
}

// Option is an option that a URL can have.
type Option struct {
	name string
	set  func(value string, problems *URLProblems)
}

// FuncOption returns an option whose value a function reads.
func FuncOption(name string, set func(value string, problems *URLProblems)) Option {
	return Option{name, set}
}

// TextOption returns an option with any value.
func TextOption(name string, to *string) Option {
	return FuncOption(name, func(value string, _ *URLProblems) { *to = value })
}

// BoolOption returns an option that is true or false.
func BoolOption(name string, to *bool) Option {
	return FuncOption(name, func(value string, problems *URLProblems) {
		var err error
		if *to, err = strconv.ParseBool(value); err != nil {
			problems.Add("%s must be true or false", name)
		}
	})
}

// ReadOptions sets the options that the URL has, in the order of their names. It returns all that the URL has, or false
// if they cannot be read.
func (u BrokerURL) ReadOptions(problems *URLProblems, options ...Option) (given url.Values, ok bool) {
	given, err := url.ParseQuery(u.Query)
	if err != nil {
		problems.Add("the options are not a list of name=value, separated by &")
		return nil, false
	}
	var names []string
	for _, o := range options {
		names = append(names, o.name)
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if len(given[name]) > 1 {
			problems.Add("the option %s is there twice", name)
		}
		if i := slices.Index(names, name); i >= 0 {
			options[i].set(given.Get(name), problems)
		} else {
			problems.Add("unknown option %q; there are %s", name, strings.Join(names, ", "))
		}
	}
	return given, true
}
