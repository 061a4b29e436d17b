package access

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

// anyToken accepts every credential.
type anyToken struct{}

func (anyToken) Authenticate(context.Context, string) (*Principal, error) {
	return &Principal{Name: "user", Claims: map[string]any{}}, nil
}

// outcome returns the name of a credential's principal, or the status and text of its error.
func outcome(t *testing.T, a *Authority, credential string) string {
	t.Helper()
	p, err := a.Authenticate(t.Context(), credential)
	if err == nil {
		return p.Name
	}
	if credential != "" && strings.Contains(err.Error(), credential) {
		t.Errorf("the error has the credential: %v", err)
	}
	if refusal, ok := errors.AsType[*Refusal](err); ok {
		return "401 " + refusal.Reason
	}
	return "503 " + err.Error()
}

func TestAuthority(t *testing.T) {
	const unknown = "401 the key is not known"
	old, next, expired, expiring := NewKey(), NewKey(), NewKey(), NewKey()
	key := func(name string, expires time.Time, texts ...string) Key {
		k := Key{Principal: &Principal{Name: name, Expires: expires}}
		for _, text := range texts {
			k.Hashes = append(k.Hashes, HashOf(text))
		}
		return k
	}
	a := NewAuthority()
	if got := outcome(t, a, old); got != unknown {
		t.Errorf("a new authority: %s", got)
	}
	for _, step := range []struct {
		name   string
		change func()
		want   map[string]string
	}{
		{
			"two hashes", func() {
				a.Replace([]Key{
					key("mailer", time.Time{}, old, next, ""), key("former", time.Now(), expired), key("guest", time.Now().Add(time.Hour), expiring),
				}, anyToken{})
			},
			map[string]string{
				old: "mailer", next: "mailer", expired: "401 the key has expired", expiring: "guest", "a.b.c": "user", "": unknown, NewKey(): unknown,
			},
		},
		{"notified", a.Notify, map[string]string{next: "mailer", "a.b.c": "user"}},
		{"suspended", func() { a.Suspend(errors.New("outdated")) }, map[string]string{next: "503 outdated", "a.b.c": "503 outdated"}},
		{
			"rotated", func() { a.Replace([]Key{key("mailer", time.Time{}, next)}, nil) },
			map[string]string{old: unknown, next: "mailer", "a.b.c": unknown, HashOf(next).String(): unknown},
		},
	} {
		changed := a.Changed()
		step.change()
		select {
		case <-changed:
		default:
			t.Errorf("%s: the change was not announced", step.name)
		}
		for credential, want := range step.want {
			if got := outcome(t, a, credential); got != want {
				t.Errorf("%s: %q is %q, want %q", step.name, credential, got, want)
			}
		}
	}
}

func TestParseHash(t *testing.T) {
	key := NewKey()
	text := HashOf(key).String()
	if got, err := ParseHash(strings.ToUpper(text)); err != nil || got != HashOf(key) {
		t.Errorf("read %s as %s: %v", text, got, err)
	}
	for _, bad := range []string{key, text[2:], text + "00", "x" + text[1:]} {
		if _, err := ParseHash(bad); err == nil || strings.Contains(err.Error(), bad) {
			t.Errorf("%s: %v", bad, err)
		}
	}
}
