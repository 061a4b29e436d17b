package gcs

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"strings"

	"golang.org/x/oauth2/google"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/blob/rest"
	"github.com/lanternist/lanternist/internal/cloudauth"
)

func init() { blob.Register("gs", open, validate) }

func validate(u *url.URL) error {
	_, err := parse(u)
	return err
}

// scope allows everything that the account may do.
const scope = "https://www.googleapis.com/auth/cloud-platform"

// options are the parameters of a URL.
type options struct {
	anonymous bool
	universe  string
}

// parse reads the parameters. The error lists all that are wrong.
func parse(u *url.URL) (o options, err error) {
	err = blob.ReadParameters(u, func(p *blob.Parameter) {
		switch p.Name {
		case "anonymous":
			o.anonymous = p.Flag() || o.anonymous
		case "access_id":
			o.anonymous = p.Value == "-" || o.anonymous
		case "universe_domain":
			o.universe = p.Value
		case "grpc":
			p.Flag()
		case "zonal":
			if p.Flag() {
				p.Failf("parameter zonal: zonal buckets (Rapid Storage) are not supported; use a regional bucket")
			}
		case "private_key_path":
		default:
			p.Unknown()
		}
	})
	return o, err
}

// open returns the store of a URL's bucket. It sends no request yet.
func open(ctx context.Context, u *url.URL) (blob.Store, error) {
	o, err := parse(u)
	if err != nil {
		return nil, err
	}
	s := &store{bucket: u.Host, client: rest.Client{HTTP: rest.NewHTTP(), Decode: decode, Pin: pin}}
	if emulator := os.Getenv("STORAGE_EMULATOR_HOST"); emulator != "" {
		if !strings.Contains(emulator, "://") {
			emulator = "http://" + emulator
		}
		if s.service, err = url.Parse(emulator); err != nil || s.service.Host == "" {
			return nil, fmt.Errorf("STORAGE_EMULATOR_HOST is %q, want an address such as localhost:9023", emulator)
		}
		return s, nil
	}
	if !o.anonymous {
		found, err := google.FindDefaultCredentialsWithParams(cloudauth.GoogleContext(ctx), google.CredentialsParams{Scopes: []string{scope}, UniverseDomain: o.universe})
		if err != nil {
			return nil, err
		}
		if o.universe, err = found.GetUniverseDomain(); err != nil {
			return nil, err
		}
		s.client.Sign = cloudauth.NewGoogleSigner(found.TokenSource).Sign
	}
	if o.universe == "" {
		o.universe = "googleapis.com"
	}
	s.service = &url.URL{Scheme: "https", Host: "storage." + o.universe}
	return s, nil
}
