package azure

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/internal/blob"
)

// options describe where a container is and how requests are authenticated.
type options struct {
	account, domain, protocol string
	cdn, emulator             bool
	key, sas, connection      string
}

// environment reads the options from environment variables. get returns the value of a variable.
func environment(get func(string) string) options {
	o := options{
		account: get("AZURE_STORAGE_ACCOUNT"), domain: get("AZURE_STORAGE_DOMAIN"), protocol: get("AZURE_STORAGE_PROTOCOL"),
		key: get("AZURE_STORAGE_KEY"), sas: strings.TrimPrefix(get("AZURE_STORAGE_SAS_TOKEN"), "?"), connection: get("AZURE_STORAGE_CONNECTION_STRING"),
	}
	o.cdn, _ = strconv.ParseBool(get("AZURE_STORAGE_IS_CDN"))
	o.emulator, _ = strconv.ParseBool(get("AZURE_STORAGE_IS_LOCAL_EMULATOR"))
	if o.connection == "" {
		o.connection = get("AZURE_STORAGEBLOB_CONNECTIONSTRING")
	}
	if o.account == "" || o.key == "" {
		o.key = ""
	} else {
		o.sas, o.connection = "", ""
	}
	if o.sas != "" {
		o.connection = ""
	}
	return o
}

// with adds the parameters of a URL, and checks that the options are complete.
func (o options) with(u *url.URL) (options, error) {
	origin := o.origin()
	o, err := o.parse(u)
	if o.account == "" && o.connection == "" {
		err = errors.Join(err, errors.New("no storage account: add ?storage_account=… to the URL, or set AZURE_STORAGE_ACCOUNT"))
	}
	if err == nil && o.sas != "" && !strings.EqualFold(origin, o.origin()) {
		err = errors.New("the URL cannot name another service than the environment does: AZURE_STORAGE_SAS_TOKEN would be sent there")
	}
	return o, err
}

// parse adds the parameters of a URL. The error lists all that are wrong.
func (o options) parse(u *url.URL) (options, error) {
	err := blob.ReadParameters(u, func(p *blob.Parameter) {
		if p.Repeated {
			p.Failf("parameter %s is there several times", p.Name)
		}
		switch p.Name {
		case "storage_account":
			o.account = p.Value
		case "domain":
			o.domain = p.Value
		case "protocol":
			o.protocol = p.Value
		case "cdn":
			o.cdn = p.Bool()
		case "localemu":
			o.emulator = p.Bool()
		default:
			p.Unknown()
		}
	})
	if o.protocol != "" && o.protocol != "http" && o.protocol != "https" {
		err = errors.Join(err, fmt.Errorf("the protocol is %q, want http or https", o.protocol))
	}
	return o, err
}

// origin returns the protocol and the host of the service.
func (o options) origin() string { u := o.service(); return u.Scheme + "://" + u.Host }

// service returns the URL of the account.
func (o options) service() *url.URL {
	u := &url.URL{Scheme: o.protocol, Host: o.domain, Path: "/"}
	u.Scheme = cmp.Or(u.Scheme, "https")
	u.Host = cmp.Or(u.Host, "blob.core.windows.net")
	switch {
	case o.emulator, strings.HasPrefix(u.Host, "127.0.0.1"), strings.HasPrefix(u.Host, "localhost"):
		u.Path += o.account + "/"
	case !o.cdn:
		u.Host = o.account + "." + u.Host
	}
	return u
}

// connect reads a connection string. It returns the URL of the account and how requests are authenticated.
func (o options) connect() (service *url.URL, with options, err error) {
	values := map[string]string{}
	for part := range strings.SplitSeq(strings.Trim(o.connection, "; \n"), ";") {
		name, value, ok := strings.Cut(part, "=")
		if !ok {
			return nil, o, errors.New("the connection string is not a list of name=value, separated by semicolons")
		}
		values[name] = value
	}
	with = options{account: values["AccountName"], key: values["AccountKey"], sas: strings.TrimPrefix(values["SharedAccessSignature"], "?")}
	if with.account == "" || with.key == "" {
		with.key = ""
		if with.sas == "" {
			return nil, o, errors.New("the connection string has neither AccountName and AccountKey nor SharedAccessSignature")
		}
	} else {
		with.sas = ""
	}
	endpoint := values["BlobEndpoint"]
	if endpoint == "" {
		if with.account == "" {
			return nil, o, errors.New("the connection string has neither AccountName nor BlobEndpoint")
		}
		protocol, suffix := values["DefaultEndpointsProtocol"], values["EndpointSuffix"]
		protocol = cmp.Or(protocol, "https")
		suffix = cmp.Or(suffix, "core.windows.net")
		endpoint = protocol + "://" + with.account + ".blob." + suffix
	}
	service, err = url.Parse(strings.TrimSuffix(endpoint, "/") + "/")
	if err != nil || service.Host == "" {
		return nil, o, errors.New("the BlobEndpoint of the connection string is not a URL")
	}
	return service, with, nil
}
