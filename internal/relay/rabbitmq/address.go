package rabbitmq

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/internal/cloud/broker"
	"github.com/lanternist/lanternist/internal/relay"
)

const form = "amqp://user:password@host:port/vhost?exchange=NAME"

// address is what the URL and the secret of a target say.
type address struct {
	scheme, host              string // the host has a port
	vhost                     string
	user, password            string
	exchange, queue           string // at most one of them is not ""
	optional                  bool   // messages that no queue is bound for are dropped
	caFile, certFile, keyFile string
}

var (
	optionNames = []string{"exchange", "queue", "mandatory", "ca_file", "cert_file", "key_file"}
	ports       = map[string]string{"amqp": "5672", "amqps": "5671"}
	hasPort     = regexp.MustCompile(`:[^\]:]*$`) // a colon that is not within the brackets of an IPv6 address
)

// String returns the server, for errors.
func (a *address) String() string { return a.host }

// parse returns an error that names every problem of an address. The error quotes only the names of options: any other
// part can be a password with a special character.
func parse(given relay.Address) (*address, error) {
	a, problems := &address{vhost: "/"}, []string(nil)
	problem := func(format string, args ...any) { problems = append(problems, fmt.Sprintf(format, args...)) }
	fail := func() error {
		return errors.New("rabbitmq address: " + strings.Join(problems, "; ") + ": want " + form)
	}

	scheme, rest, _ := strings.Cut(given.URL, "://")
	if ports[scheme] == "" {
		problem("it does not begin with amqp:// or amqps://")
		return nil, fail()
	}
	a.scheme = scheme
	authority, rest := broker.CutBefore(rest, "/?#")
	if strings.ContainsAny(rest, "@#") {
		problem("a special character in the user or the password is not percent-encoded, such as / (%%2F), ? (%%3F), # (%%23) or @ (%%40)")
		return nil, fail()
	}
	login, host := "", authority
	if at := strings.LastIndex(authority, "@"); at >= 0 {
		login, host = authority[:at], authority[at+1:]
	}
	a.findHost(host, problem)
	a.user, a.password = broker.Login(login, given.Secret, problem)
	path, query := broker.CutBefore(rest, "?")
	if path = strings.TrimPrefix(path, "/"); path != "" {
		var err error
		if a.vhost, err = url.PathUnescape(path); err != nil {
			problem("the virtual host has a %% that is not part of a percent-encoded character")
		}
	}
	a.findOptions(strings.TrimPrefix(query, "?"), problem)
	a.completeLogin(problem)
	if given.Endpoint != "" {
		problem("it has no separate endpoint: the URL names the server")
	}
	if len(problems) > 0 {
		return nil, fail()
	}
	return a, nil
}

func (a *address) findHost(given string, problem func(string, ...any)) {
	host, port, _ := net.SplitHostPort(given) // "" if it is not valid
	if !hasPort.MatchString(given) {
		host, port = strings.Trim(given, "[]"), ports[a.scheme]
	}
	if number, err := strconv.Atoi(port); host != "" && (err != nil || number < 1 || number > 65535) {
		problem("the port is not a number from 1 to 65535")
	}
	if host == "" {
		problem("it has no host name")
	}
	a.host = net.JoinHostPort(host, port)
}

func (a *address) findOptions(query string, problem func(string, ...any)) {
	options, err := url.ParseQuery(query)
	if err != nil {
		problem("the options are not a list of name=value, separated by &")
		return
	}
	for _, name := range slices.Sorted(maps.Keys(options)) {
		value := options.Get(name)
		if len(options[name]) > 1 {
			problem("the option %s is there twice", name)
		}
		if !slices.Contains(optionNames, name) {
			problem("unknown option %q; there are %s", name, strings.Join(optionNames, ", "))
		}
		switch name {
		case "exchange":
			a.exchange = value
		case "queue":
			a.queue = value
		case "mandatory":
			mandatory, err := strconv.ParseBool(value)
			if err != nil {
				problem("mandatory must be true or false")
			}
			a.optional = !mandatory
		case "ca_file":
			a.caFile = value
		case "cert_file":
			a.certFile = value
		case "key_file":
			a.keyFile = value
		}
	}
	if a.exchange != "" && a.queue != "" {
		problem("it has an exchange and a queue: remove one of them")
	}
	if len(a.exchange) > maxName || len(a.queue) > maxName {
		problem("the name of the exchange or the queue has more than %d bytes", maxName)
	}
	if a.scheme != "amqps" && a.caFile+a.certFile+a.keyFile != "" {
		problem("ca_file, cert_file and key_file need amqps://")
	}
}

// completeLogin adds the user that a new RabbitMQ has, unless a certificate is the login.
func (a *address) completeLogin(problem func(string, ...any)) {
	switch {
	case a.user == "" && a.password != "":
		problem("there is a password, but no user")
	case a.user != "" && a.password == "":
		problem("there is a user, but no password")
	case a.user == "" && a.certFile == "":
		a.user, a.password = "guest", "guest"
	}
}
