package servicebus

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/delivery/relay"
)

const example = "https://shop.servicebus.windows.net/orders"

const (
	// standardBytes is the largest message of the Standard tier.
	standardBytes = 256 << 10
	// ownBytes are left for what the service counts, too: ids, the label, and the encoding of headers.
	ownBytes = 1 << 10
)

// entityName matches the names of queues and topics. They may have several parts.
var entityName = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9._/-]{0,258}[A-Za-z0-9])?$`)

// place is a checked address.
type place struct {
	namespace string // https://NAMESPACE.servicebus.windows.net
	entity    string // the name of the queue or topic
	endpoint  *url.URL
	maxBytes  int
	key       *sharedKey // nil if there is no secret
}

// path returns the URL of a queue or topic, or of that of the address if name is "".
func (p *place) path(name string) string {
	return p.namespace + "/" + cmp.Or(name, p.entity)
}

// read checks an address. The error names all problems, and no secret.
func read(address relay.Address) (*place, error) {
	text, query, _ := strings.Cut(address.URL, "?")
	p := &place{maxBytes: standardBytes}
	errs := p.readOptions(query)
	if u := relay.Endpoint(text, "https"); u == nil {
		errs = append(errs, errors.New("it is not a URL with https and without a password"))
	} else {
		p.namespace, p.entity = "https://"+u.Host, strings.Trim(u.Path, "/")
		p.endpoint = &url.URL{Scheme: "https", Host: u.Host}
		if !entityName.MatchString(p.entity) {
			errs = append(errs, fmt.Errorf("%q is not the name of a queue or topic", p.entity))
		}
	}
	if address.Endpoint != "" {
		if p.endpoint = relay.Endpoint(address.Endpoint, "https"); p.endpoint == nil {
			errs = append(errs, errors.New("the endpoint is not a URL such as https://10.0.0.4"))
		}
	}
	if address.Secret != "" {
		var err error
		if p.key, err = readKey(address.Secret); err != nil {
			errs = append(errs, err)
		}
	}
	if len(errs) > 0 {
		return nil, fmt.Errorf("address of Service Bus: %w (the address is such as %s)", errors.Join(errs...), example)
	}
	return p, nil
}

func (p *place) readOptions(query string) (errs []error) {
	text, errs := relay.OnlyOption(query, "max_bytes")
	if text != "" {
		var err error
		if p.maxBytes, err = strconv.Atoi(text); err != nil || p.maxBytes <= ownBytes {
			errs = append(errs, fmt.Errorf("option max_bytes is %q, want a number of bytes above %d", text, ownBytes))
		}
	}
	return errs
}
