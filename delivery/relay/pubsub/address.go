package pubsub

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"os"
	"regexp"
	"strings"

	"github.com/lanternist/lanternist/delivery/relay"
)

const example = "projects/shop/topics/orders"

var (
	topicName   = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9._~+%-]{2,254}$`)
	projectName = regexp.MustCompile(`^[a-z0-9][a-z0-9.:-]{0,99}$`)
	regionName  = regexp.MustCompile(`^[a-z0-9-]+$`)
)

// place is a checked address.
type place struct {
	project, topic string
	endpoint       *url.URL
	emulated       bool // by a server without permissions, to which requests are not authenticated
	warnings       []string
}

// path returns the path of a topic, or of that of the address if name is "".
func (p *place) path(name string) string {
	return "projects/" + p.project + "/topics/" + cmp.Or(name, p.topic)
}

// read checks an address. The error names all problems.
func read(address relay.Address) (*place, error) {
	text, query, _ := strings.Cut(address.URL, "?")
	p := &place{endpoint: &url.URL{Scheme: "https", Host: "pubsub.googleapis.com"}}
	var errs []error
	parts := strings.Split(text, "/")
	if len(parts) != 4 || parts[0] != "projects" || parts[2] != "topics" {
		errs = append(errs, fmt.Errorf("%q is not the path of a topic", text))
	} else {
		p.project, p.topic = parts[1], parts[3]
		if !projectName.MatchString(p.project) {
			errs = append(errs, fmt.Errorf("%q is not the name of a project", p.project))
		}
		if !isTopic(p.topic) {
			errs = append(errs, fmt.Errorf("%q is not the name of a topic", p.topic))
		}
	}
	region, wrong := relay.OnlyOption(query, "region")
	errs = append(errs, wrong...)
	if regionName.MatchString(region) {
		p.endpoint.Host = region + "-pubsub.googleapis.com"
	} else if region != "" {
		errs = append(errs, fmt.Errorf("option region is %q, want a name such as europe-west1", region))
	}
	regional := p.endpoint.Host
	errs = append(errs, p.readEndpoint(address.Endpoint)...)
	if region != "" && p.endpoint.Host != regional {
		p.warnings = append(p.warnings, "the option region has no effect, because requests go to the endpoint "+p.endpoint.Host+"; remove the option")
	}
	if p.emulated && address.Secret != "" {
		errs = append(errs, errors.New("there is a secret, but requests to an endpoint without https are not authenticated"))
	}
	if len(errs) > 0 {
		return nil, fmt.Errorf("address of Pub/Sub: %w (the address is such as %s)", errors.Join(errs...), example)
	}
	return p, nil
}

// readEndpoint replaces the public address by the given one, or else by that of an emulator.
func (p *place) readEndpoint(given string) []error {
	source := "the endpoint"
	if given == "" {
		source = "PUBSUB_EMULATOR_HOST"
		if given = os.Getenv(source); given == "" {
			return nil
		}
		if !strings.Contains(given, "://") {
			given = "http://" + given
		}
	}
	u := relay.Endpoint(given, "http", "https")
	if u == nil {
		return []error{fmt.Errorf("%s is not an address such as https://europe-west1-pubsub.googleapis.com", source)}
	}
	p.endpoint = u
	p.emulated = u.Scheme == "http" // anyone on the way could read a token
	return nil
}

func isTopic(name string) bool {
	return topicName.MatchString(name) && !strings.HasPrefix(name, "goog")
}
