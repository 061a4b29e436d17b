package kafka

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/internal/cloud/broker"
	"github.com/lanternist/lanternist/internal/relay"
)

const form = "kafka://[user:password@]host:port[,host:port]/topic?tls=true&sasl=scram-sha-512"

// address is what the URL and the secret of a target say.
type address struct {
	brokers                   []string // host:port
	topic                     string   // "" if every message names its own
	user, password            string
	sasl                      string // "" if the target chooses
	tls                       bool
	caFile, certFile, keyFile string
	compression               string
	eventHubs                 string // the host name of a namespace of Azure Event Hubs, or ""
	oauth                     oauthOptions
	warnings                  []string // about parts that have no effect
}

var (
	optionNames = []string{
		"tls", "ca_file", "cert_file", "key_file", "sasl", "token_url", "token_file", "scope", "audience", "extensions", "compression",
	}
	mechanisms   = []string{"plain", "scram-sha-256", "scram-sha-512", oauthBearer, "aws-msk-iam"}
	compressions = []string{"none", "gzip", "snappy", "lz4", "zstd"}
	hasPort      = regexp.MustCompile(`:[^\]:]*$`) // a colon that is not within the brackets of an IPv6 address
	topicName    = regexp.MustCompile(`^[a-zA-Z0-9._-]{1,249}$`)
)

// noTopic follows the name of a topic in errors.
const noTopic = "cannot be the name of a topic, which has at most 249 letters, digits, dots, hyphens and underscores"

// isTopic reports whether Kafka accepts the name of a topic.
func isTopic(name string) bool { return topicName.MatchString(name) && name != "." && name != ".." }

// String returns the brokers, for errors.
func (a *address) String() string { return strings.Join(a.brokers, ",") }

// parse returns an error that names every problem of an address. The error quotes only host names, topics and names of
// options: any other part can be a password with a special character.
func parse(given relay.Address) (*address, error) {
	a, problems := &address{compression: "snappy"}, []string(nil)
	problem := func(format string, args ...any) { problems = append(problems, fmt.Sprintf(format, args...)) }
	fail := func() error { return errors.New("kafka address: " + strings.Join(problems, "; ") + ": want " + form) }

	rest, ok := strings.CutPrefix(given.URL, "kafka://")
	if !ok {
		problem("it does not begin with kafka://")
		return nil, fail()
	}
	// url.Parse does not accept a list of hosts.
	authority, rest := broker.CutBefore(rest, "/?#")
	if strings.ContainsAny(rest, "@#") {
		problem("a special character in the user or the password is not percent-encoded, such as / (%%2F), ? (%%3F), # (%%23) or @ (%%40)")
		return nil, fail()
	}
	login, hosts := "", authority
	if at := strings.LastIndex(authority, "@"); at >= 0 {
		login, hosts = authority[:at], authority[at+1:]
	}
	a.findBrokers(hosts, problem)
	a.user, a.password = broker.Login(login, given.Secret, problem)
	path, query := broker.CutBefore(rest, "?")
	a.findTopic(strings.Trim(path, "/"), problem)
	a.findOptions(strings.TrimPrefix(query, "?"), problem)
	if a.eventHubs != "" {
		a.completeEventHubs(problem)
	}
	a.checkLogin(problem)
	a.checkOAuth(problem)
	if given.Endpoint != "" {
		problem("it has no separate endpoint: the URL names the brokers")
	}
	if len(problems) > 0 {
		return nil, fail()
	}
	return a, nil
}

func (a *address) findBrokers(hosts string, problem func(string, ...any)) {
	for i, broker := range strings.Split(hosts, ",") {
		host, port, _ := net.SplitHostPort(broker) // "" if it is not valid
		if !hasPort.MatchString(broker) {
			host, port = strings.Trim(broker, "[]"), "9092"
			if isEventHubs(host) {
				port = "9093"
			}
		}
		if host == "" {
			problem("broker %d has no host name", i+1)
			continue
		}
		if number, err := strconv.Atoi(port); err != nil || number < 1 || number > 65535 {
			problem("the port of broker %d is not a number from 1 to 65535", i+1)
			continue
		}
		a.brokers = append(a.brokers, net.JoinHostPort(host, port))
		if isEventHubs(host) {
			a.eventHubs = host
		}
	}
}

func (a *address) findTopic(path string, problem func(string, ...any)) {
	topic, err := url.PathUnescape(path)
	if err != nil || topic != "" && !isTopic(topic) {
		problem("%q %s", path, noTopic)
	}
	a.topic = topic
}

func (a *address) findOptions(query string, problem func(string, ...any)) {
	options, err := url.ParseQuery(query)
	if err != nil {
		problem("the options are not a list of name=value, separated by &")
		return
	}
	names := make([]string, 0, len(options))
	for name := range options {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		value := options.Get(name)
		if len(options[name]) > 1 {
			problem("the option %s is there twice", name)
		}
		if !slices.Contains(optionNames, name) {
			problem("unknown option %q; there are %s", name, strings.Join(optionNames, ", "))
		}
		switch name {
		case "tls":
			if a.tls, err = strconv.ParseBool(value); err != nil {
				problem("tls must be true or false")
			}
		case "sasl":
			if a.sasl = strings.ToLower(value); !slices.Contains(mechanisms, a.sasl) {
				problem("sasl must be one of %s", strings.Join(mechanisms, ", "))
			}
		case "compression":
			if a.compression = value; !slices.Contains(compressions, value) {
				problem("compression must be one of %s", strings.Join(compressions, ", "))
			}
		case "ca_file":
			a.caFile = value
		case "cert_file":
			a.certFile = value
		case "key_file":
			a.keyFile = value
		case "token_url":
			a.oauth.tokenURL = value
		case "token_file":
			a.oauth.tokenFile = value
		case "scope":
			a.oauth.scope = value
		case "audience":
			a.oauth.audience = value
		case "extensions":
			a.oauth.readExtensions(value, problem)
		}
	}
	if !a.tls && a.eventHubs == "" && a.caFile+a.certFile+a.keyFile != "" {
		problem("ca_file, cert_file and key_file need tls=true")
	}
	if a.eventHubs != "" && !options.Has("compression") {
		a.compression = "none"
	}
	if a.eventHubs != "" && options.Has("tls") && !a.tls {
		a.warnings = append(a.warnings, "the option tls=false has no effect, because Event Hubs requires TLS; remove it")
	}
}

// checkLogin compares the user and the password with the mechanism.
func (a *address) checkLogin(problem func(string, ...any)) {
	switch {
	case a.sasl == "aws-msk-iam" && (a.user != "" || a.password != ""):
		problem("sasl=aws-msk-iam needs no user and no password")
	case a.sasl == "aws-msk-iam" && !a.tls:
		problem("sasl=aws-msk-iam needs tls=true")
	case a.sasl == "aws-msk-iam", a.sasl == oauthBearer, a.eventHubs != "":
	case a.user == "" && a.password != "":
		problem("there is a password, but no user")
	case a.user != "" && a.password == "":
		problem("there is a user, but no password")
	case a.user == "" && a.sasl != "":
		problem("sasl=%s needs a user and a password", a.sasl)
	}
}
