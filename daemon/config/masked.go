package config

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/secret"
)

// withHiddenEndpoints returns a copy in which the URLs of webhooks and other HTTP endpoints have only scheme and host.
// Their paths and queries often are the secret.
func (c *Config) withHiddenEndpoints() *Config {
	hide := func(url *Secret) { *url = NewSecret(secret.MaskEndpoint(url.Reveal())) }
	shown := *c
	if c.DeadLetters.Alert != nil {
		alert := *c.DeadLetters.Alert
		alert.URL = NewSecret("hidden")
		shown.DeadLetters.Alert = &alert
	}
	shown.Events.Consumers = maps.Clone(c.Events.Consumers)
	for name, consumer := range shown.Events.Consumers {
		if consumer.To != nil {
			relay := *consumer.To
			hide(&relay.Webhook)
			relay.SecretHeaders = maps.Clone(relay.SecretHeaders)
			for header := range relay.SecretHeaders {
				relay.SecretHeaders[header] = NewSecret("hidden") // also a value that looks like a URL
			}
			relay.Headers = maps.Clone(relay.Headers)
			for header, value := range relay.Headers {
				if secret.IsSecretHeader(header, value) {
					relay.Headers[header] = NewSecret("hidden").String()
				}
			}
			consumer.To = &relay
			shown.Events.Consumers[name] = consumer
		}
	}
	shown.Processes.Services = maps.Clone(c.Processes.Services)
	for name, service := range shown.Processes.Services {
		hide(&service.URL)
		shown.Processes.Services[name] = service
	}
	shown.Embedders = maps.Clone(c.Embedders)
	for name, e := range shown.Embedders {
		if hide(&e.URL); !e.Key.IsZero() {
			e.Key = NewSecret("hidden") // also a value that looks like a URL
		}
		shown.Embedders[name] = e
	}
	hide(&shown.Telemetry.Traces.URL)
	if c.Access != nil {
		shown.Access = new(*c.Access)
		shown.Access.Issuers = maps.Clone(c.Access.Issuers)
		for name, i := range shown.Access.Issuers {
			if !i.Secret.IsZero() {
				i.Secret = NewSecret("hidden") // also a value that looks like a URL
			}
			i.JWKS = secret.MaskURLs(i.JWKS)
			shown.Access.Issuers[name] = i
		}
	}
	return &shown
}

// HiddenChanges returns the settings that look the same in both configurations, but differ in a masked part.
func (c *Config) HiddenChanges(next *Config) ([]Setting, error) {
	shown, err := c.Settings()
	if err != nil {
		return nil, err
	}
	nextShown, err := next.Settings()
	if err != nil {
		return nil, err
	}
	was, is := map[string]Secret{}, map[string]Secret{}
	collectSecrets(was, "", reflect.ValueOf(c))
	collectSecrets(is, "", reflect.ValueOf(next))
	return slices.DeleteFunc(shown, func(s Setting) bool { return was[s.Name].text == is[s.Name].text || !slices.Contains(nextShown, s) }), nil
}

// RenewedLogins returns the settings in which next differs at most by a login that c reads again from its file. They
// need no restart.
func (c *Config) RenewedLogins(next *Config) (names []string) {
	was, is := map[string]Secret{}, map[string]Secret{}
	collectSecrets(was, "", reflect.ValueOf(c))
	collectSecrets(is, "", reflect.ValueOf(next))
	for name, old := range was {
		text := is[name].text
		if renewedLogin.MatchString(name) && old.value != nil && old.value.IsStored(text) &&
			(!isURL(name) || loginPart.ReplaceAllString(old.text, "@") == loginPart.ReplaceAllString(text, "@")) {
			names = append(names, name)
		}
	}
	return names
}

// loginPart matches user and password in a URL or a connection string.
var loginPart = regexp.MustCompile(`://[^/?@]*@|\b(user|username|password)=[^& ]*`)

// renewedLogin matches the settings that apply cannot change, but that are read again after a refused login.
var renewedLogin = regexp.MustCompile(
	`^((source|journal|postgres|redis|events\.store)\.url|elasticsearch\..*|embedders\..*\.key|telemetry\.traces\.headers\..*|deadletters\.alert\.secret)$`)

// SecretDigests returns a digest of each secret that is set, by the names that Settings gives them. A short secret can
// be guessed from its digest, so they are only for comparisons in memory.
func (c *Config) SecretDigests() map[string]string {
	secrets, digests := map[string]Secret{}, map[string]string{}
	collectSecrets(secrets, "", reflect.ValueOf(c))
	for name, secret := range secrets {
		if !secret.IsZero() {
			digests[name] = fmt.Sprintf("%x", sha256.Sum256([]byte(secret.Reveal())))
		}
	}
	return digests
}

// collectSecrets adds the secrets in v to found, by the names that Settings gives them.
func collectSecrets(found map[string]Secret, name string, v reflect.Value) {
	below := func(key string) string { return strings.TrimPrefix(name+"."+key, ".") }
	if secret, ok := reflect.TypeAssert[Secret](v); ok {
		found[name] = secret
		return
	}
	if relay, ok := reflect.TypeAssert[Relay](v); ok {
		for header, value := range relay.Headers { // some of them are masked
			found[below("headers."+header)] = NewSecret(value)
		}
	}
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			collectSecrets(found, name, v.Elem())
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if field := v.Type().Field(i); field.IsExported() {
				key, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
				collectSecrets(found, below(key), v.Field(i))
			}
		}
	case reflect.Map:
		for key, value := range v.Seq2() {
			collectSecrets(found, below(key.String()), value)
		}
	case reflect.Slice:
		for i := range v.Len() {
			collectSecrets(found, fmt.Sprintf("%s[%d]", name, i), v.Index(i))
		}
	}
}
