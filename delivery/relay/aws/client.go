package aws

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/cloudauth"
	"github.com/lanternist/lanternist/internal/outgoing"
)

// client sends signed requests to one service.
type client struct {
	*place
	rest   *relay.HTTPClient
	config aws.Config
}

// connect returns a client for an address. It sends nothing. parallel is the default of the concurrency.
func connect(ctx context.Context, p *place, address relay.Address, parallel int) (*client, error) {
	cfg, err := cloudauth.LoadAWS(ctx, p.login)
	if err != nil {
		return nil, err
	}
	cfg.Region = cmp.Or(cfg.Region, "us-east-1") // servers of one's own expect it
	if address.Endpoint == "" {
		configured, err := cloudauth.AWSEndpoint(ctx, cfg, p.id)
		if err != nil {
			return nil, err
		}
		if configured != "" {
			if p.endpoint, err = readEndpoint(configured); err != nil {
				return nil, fmt.Errorf("AWS_ENDPOINT_URL or the shared files: %w", err)
			}
		}
	}
	if p.endpoint == nil {
		fips, err := cloudauth.AWSUsesFIPS(ctx, cfg)
		if err != nil {
			return nil, err
		}
		p.endpoint = &url.URL{Scheme: "https", Host: p.host(cfg.Region, fips), Path: "/"}
	}
	c := &client{place: p, config: cfg, rest: relay.NewHTTPClient(address, parallel, decode)}
	cloudauth.TrustAWSBundle(cfg, c.rest.Transport)
	c.rest.Sign = c.sign
	return c, nil
}

// host returns the service's public host. In GovCloud, it has validated cryptography without a name of its own.
func (k kind) host(region string, fips bool) string {
	name := k.name
	if fips && !strings.HasPrefix(region, "us-gov-") {
		name += "-fips"
	}
	return name + "." + region + "." + cloudauth.AWSDomain(region)
}

// sign signs a request with AWS Signature Version 4.
func (c *client) sign(r *http.Request, body []byte) error {
	credentials, err := c.config.Credentials.Retrieve(r.Context())
	if err != nil {
		return err
	}
	sum := sha256.Sum256(body)
	return v4.NewSigner().SignHTTP(r.Context(), credentials, r, hex.EncodeToString(sum[:]), c.name, c.config.Region, time.Now())
}

// call sends an action with a body in JSON. target is its name in the header X-Amz-Target.
func (c *client) call(ctx context.Context, target string, request, answer any) error {
	body, err := json.Marshal(request)
	if err != nil {
		return fmt.Errorf("%s: %w", target, err)
	}
	version := "1.1"
	if c.name == sqsKind.name {
		version = "1.0"
	}
	text, err := c.post(ctx, http.Header{"Content-Type": {"application/x-amz-json-" + version}, "X-Amz-Target": {target}}, body)
	if err != nil || answer == nil {
		return err
	}
	if err := json.Unmarshal(text, answer); err != nil {
		return fmt.Errorf("read the answer to %s: %w", target, err)
	}
	return nil
}

// form sends an action as a form, and reads the answer in XML. SNS has no other protocol.
func (c *client) form(ctx context.Context, action string, values url.Values, answer any) error {
	values.Set("Action", action)
	values.Set("Version", "2010-03-31")
	text, err := c.post(ctx, http.Header{"Content-Type": {"application/x-www-form-urlencoded; charset=utf-8"}}, []byte(values.Encode()))
	if err != nil || answer == nil {
		return err
	}
	if err := xml.Unmarshal(text, answer); err != nil {
		return fmt.Errorf("read the answer to %s: %w", action, err)
	}
	return nil
}

func (c *client) post(ctx context.Context, header http.Header, body []byte) ([]byte, error) {
	answer, err := c.rest.Call(ctx, outgoing.Request{Method: http.MethodPost, URL: c.endpoint, Header: header, Body: body})
	return answer, err
}
