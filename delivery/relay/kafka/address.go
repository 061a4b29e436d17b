package kafka

import (
	"cmp"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/delivery/relay"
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
	mechanisms   = []string{"plain", "scram-sha-256", "scram-sha-512", oauthBearer, "aws-msk-iam"}
	compressions = []string{"none", "gzip", "snappy", "lz4", "zstd"}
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
	a, problems := &address{compression: "snappy"}, new(relay.URLProblems)
	a.read(given, problems)
	if err := problems.Err("kafka", form); err != nil {
		return nil, err
	}
	return a, nil
}

func (a *address) read(given relay.Address, problems *relay.URLProblems) {
	rest, ok := strings.CutPrefix(given.URL, "kafka://")
	if !ok {
		problems.Add("it does not begin with kafka://")
		return
	}
	u, ok := relay.SplitURL(rest, problems)
	if !ok {
		return
	}
	a.findBrokers(u.Hosts, problems)
	a.user, a.password = u.Login(given.Secret, problems)
	a.findTopic(strings.Trim(u.Path, "/"), problems)
	a.findOptions(u, problems)
	if a.eventHubs != "" {
		a.completeEventHubs(problems)
	}
	a.checkLogin(problems)
	a.checkOAuth(problems)
	if given.Endpoint != "" {
		problems.Add("it has no separate endpoint: the URL names the brokers")
	}
}

func (a *address) findBrokers(hosts string, problems *relay.URLProblems) {
	for i, text := range strings.Split(hosts, ",") {
		switch host, port, portOK := relay.SplitHost(text); {
		case host == "":
			problems.Add("broker %d has no host name", i+1)
		case !portOK:
			problems.Add("the port of broker %d is not a number from 1 to 65535", i+1)
		case isEventHubs(host):
			a.brokers, a.eventHubs = append(a.brokers, net.JoinHostPort(host, cmp.Or(port, "9093"))), host
		default:
			a.brokers = append(a.brokers, net.JoinHostPort(host, cmp.Or(port, "9092")))
		}
	}
}

func (a *address) findTopic(path string, problems *relay.URLProblems) {
	topic, err := url.PathUnescape(path)
	if err != nil || topic != "" && !isTopic(topic) {
		problems.Add("%q %s", path, noTopic)
	}
	a.topic = topic
}

func (a *address) findOptions(u relay.BrokerURL, problems *relay.URLProblems) {
	options, ok := u.ReadOptions(problems,
		relay.BoolOption("tls", &a.tls),
		relay.TextOption("ca_file", &a.caFile), relay.TextOption("cert_file", &a.certFile), relay.TextOption("key_file", &a.keyFile),
		relay.FuncOption("sasl", func(value string, problems *relay.URLProblems) {
			if a.sasl = strings.ToLower(value); !slices.Contains(mechanisms, a.sasl) {
				problems.Add("sasl must be one of %s", strings.Join(mechanisms, ", "))
			}
		}),
		relay.TextOption("token_url", &a.oauth.tokenURL), relay.TextOption("token_file", &a.oauth.tokenFile),
		relay.TextOption("scope", &a.oauth.scope), relay.TextOption("audience", &a.oauth.audience),
		relay.FuncOption("extensions", a.oauth.readExtensions),
		relay.FuncOption("compression", func(value string, problems *relay.URLProblems) {
			if a.compression = value; !slices.Contains(compressions, value) {
				problems.Add("compression must be one of %s", strings.Join(compressions, ", "))
			}
		}))
	if !ok {
		return
	}
	if !a.tls && a.eventHubs == "" && a.caFile+a.certFile+a.keyFile != "" {
		problems.Add("ca_file, cert_file and key_file need tls=true")
	}
	if a.eventHubs != "" && !options.Has("compression") {
		a.compression = "none"
	}
	if a.eventHubs != "" && options.Has("tls") && !a.tls {
		a.warnings = append(a.warnings, "the option tls=false has no effect, because Event Hubs requires TLS; remove it")
	}
}

// checkLogin compares the user and the password with the mechanism.
func (a *address) checkLogin(problems *relay.URLProblems) {
	switch {
	case a.sasl == "aws-msk-iam" && (a.user != "" || a.password != ""):
		problems.Add("sasl=aws-msk-iam needs no user and no password")
	case a.sasl == "aws-msk-iam" && !a.tls:
		problems.Add("sasl=aws-msk-iam needs tls=true")
	case a.sasl == "aws-msk-iam", a.sasl == oauthBearer, a.eventHubs != "":
	case a.user == "" && a.password != "":
		problems.Add("there is a password, but no user")
	case a.user != "" && a.password == "":
		problems.Add("there is a user, but no password")
	case a.user == "" && a.sasl != "":
		problems.Add("sasl=%s needs a user and a password", a.sasl)
	}
}
