package s3

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"strings"

	"github.com/lanternist/lanternist/internal/cloudauth"
)

var (
	regionName = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9-]{0,62}$`)
	hostLabels = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$`)
	// expressZone matches the name of a directory bucket and finds its availability zone.
	expressZone = regexp.MustCompile(`^.+--([a-z0-9-]+)--x-s3$`)
)

// express reports whether the bucket is a directory bucket of S3 Express One Zone.
func (o options) express() bool { return expressZone.MatchString(o.bucket) }

// address returns the URL of the bucket. Its path ends with "/".
func address(o options) (*url.URL, error) {
	base := &url.URL{Scheme: "https", Path: "/"}
	if o.endpoint != "" {
		given := parseEndpoint(o.endpoint)
		if given == nil {
			return nil, fmt.Errorf("endpoint %q is not a URL such as https://s3.example.com", o.endpoint)
		}
		base = &url.URL{Scheme: given.Scheme, Host: given.Host, Path: strings.TrimSuffix(given.Path, "/") + "/"}
	} else {
		if !regionName.MatchString(o.region) {
			return nil, fmt.Errorf("region %q is not the name of a region", o.region)
		}
		if o.noHTTPS {
			base.Scheme = "http"
		}
		base.Host = host(o)
	}
	inHost := hostLabels.MatchString(o.bucket) && !strings.Contains(o.bucket, "..") && net.ParseIP(o.bucket) == nil &&
		!(base.Scheme == "https" && strings.Contains(o.bucket, ".")) && // a wildcard certificate covers one label
		net.ParseIP(base.Hostname()) == nil
	switch {
	case o.accelerate && (!inHost || o.pathStyle || o.fips || o.endpoint != ""):
		return nil, errors.New("transfer acceleration needs a bucket in the host name, and neither fips nor an endpoint")
	case inHost && (!o.pathStyle || o.express()):
		base.Host = o.bucket + "." + base.Host
	default:
		base.Path += o.bucket + "/"
	}
	return base, nil
}

// parseEndpoint returns nil unless text is the URL of an HTTP server.
func parseEndpoint(text string) *url.URL {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return nil
	}
	return u
}

// host returns the host name of the region. The caller adds the bucket.
func host(o options) string {
	domain := cloudauth.AWSDomain(o.region)
	fips, dualStack := "", ""
	if o.fips {
		fips = "-fips"
	}
	if o.dualStack {
		dualStack = ".dualstack"
	}
	if zone := expressZone.FindStringSubmatch(o.bucket); zone != nil {
		return "s3express" + fips + "-" + zone[1] + dualStack + "." + o.region + "." + domain
	}
	if o.accelerate {
		return "s3-accelerate" + dualStack + "." + domain
	}
	return "s3" + fips + dualStack + "." + o.region + "." + domain
}
