package rabbitmq

import (
	"cmp"
	"net"
	"net/url"
	"strings"

	"github.com/lanternist/lanternist/delivery/relay"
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

var ports = map[string]string{"amqp": "5672", "amqps": "5671"}

// String returns the server, for errors.
func (a *address) String() string { return a.host }

// parse returns an error that names every problem of an address. The error quotes only the names of options: any other
// part can be a password with a special character.
func parse(given relay.Address) (*address, error) {
	a, problems := &address{vhost: "/"}, new(relay.URLProblems)
	a.read(given, problems)
	if err := problems.Err("rabbitmq", form); err != nil {
		return nil, err
	}
	return a, nil
}

func (a *address) read(given relay.Address, problems *relay.URLProblems) {
	scheme, rest, _ := strings.Cut(given.URL, "://")
	if a.scheme = scheme; ports[scheme] == "" {
		problems.Add("it does not begin with amqp:// or amqps://")
		return
	}
	u, ok := relay.SplitURL(rest, problems)
	if !ok {
		return
	}
	switch host, port, portOK := relay.SplitHost(u.Hosts); {
	case host == "":
		problems.Add("it has no host name")
	case !portOK:
		problems.Add("the port is not a number from 1 to 65535")
	default:
		a.host = net.JoinHostPort(host, cmp.Or(port, ports[scheme]))
	}
	a.user, a.password = u.Login(given.Secret, problems)
	if path := strings.TrimPrefix(u.Path, "/"); path != "" {
		var err error
		if a.vhost, err = url.PathUnescape(path); err != nil {
			problems.Add("the virtual host has a %% that is not part of a percent-encoded character")
		}
	}
	a.findOptions(u, problems)
	a.completeLogin(problems)
	if given.Endpoint != "" {
		problems.Add("it has no separate endpoint: the URL names the server")
	}
}

func (a *address) findOptions(u relay.BrokerURL, problems *relay.URLProblems) {
	mandatory := true
	_, ok := u.ReadOptions(problems,
		relay.TextOption("exchange", &a.exchange), relay.TextOption("queue", &a.queue), relay.BoolOption("mandatory", &mandatory),
		relay.TextOption("ca_file", &a.caFile), relay.TextOption("cert_file", &a.certFile), relay.TextOption("key_file", &a.keyFile))
	if !ok {
		return
	}
	a.optional = !mandatory
	if a.exchange != "" && a.queue != "" {
		problems.Add("it has an exchange and a queue: remove one of them")
	}
	if len(a.exchange) > maxName || len(a.queue) > maxName {
		problems.Add("the name of the exchange or the queue has more than %d bytes", maxName)
	}
	if a.scheme != "amqps" && a.caFile+a.certFile+a.keyFile != "" {
		problems.Add("ca_file, cert_file and key_file need amqps://")
	}
}

// completeLogin adds the user that a new RabbitMQ has, unless a certificate is the login.
func (a *address) completeLogin(problems *relay.URLProblems) {
	switch {
	case a.user == "" && a.password != "":
		problems.Add("there is a password, but no user")
	case a.user != "" && a.password == "":
		problems.Add("there is a user, but no password")
	case a.user == "" && a.certFile == "":
		a.user, a.password = "guest", "guest"
	}
}
