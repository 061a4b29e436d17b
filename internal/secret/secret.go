// Package secret keeps a password, a token or a URL that can be replaced while the process runs. It also masks the
// secrets in URLs, and keeps data out of the log.
//
// A secret is read again only after a service has refused it. So the file and the service can be changed in either
// order: the old secret is used for as long as it works.
package secret

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
)

// Value is the present text of a secret. It is safe for concurrent use. A nil Value is empty and never changes.
type Value struct {
	read     func() (string, error) // nil if the text is fixed
	first    string
	accepted atomic.Bool

	mu   sync.Mutex
	text string
}

// New returns a secret that begins with text, and gets later texts from read.
func New(text string, read func() (string, error)) *Value {
	return &Value{first: text, text: text, read: read}
}

// Fixed returns a secret that never changes.
func Fixed(text string) *Value { return New(text, nil) }

// Or returns v, or a fixed text if v is nil.
func (v *Value) Or(text string) *Value {
	if v == nil {
		return Fixed(text)
	}
	return v
}

// Text returns the present text. It must not be printed.
func (v *Value) Text() string {
	if v == nil {
		return ""
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.text
}

// First returns the text that the secret began with.
func (v *Value) First() string {
	if v == nil {
		return ""
	}
	return v.first
}

// IsStored reports whether reading the secret again would give text. It does not change the secret.
func (v *Value) IsStored(text string) bool {
	if v == nil || v.read == nil {
		return text == v.First()
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	stored, err := v.read()
	return err == nil && stored == text
}

// Renew reads the secret again after a service has refused a text. It reports whether Text now differs from that one,
// so that another attempt can succeed. If the secret cannot be read or is empty, the old text stays.
func (v *Value) Renew(refused string) (changed bool, err error) {
	if v == nil || v.read == nil {
		return false, nil
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	text, err := v.read()
	if err == nil && text == "" && v.text != "" {
		err = errors.New("it is empty")
	}
	if err != nil {
		return false, fmt.Errorf("read the secret again: %w", err)
	}
	v.text = text
	return text != refused, nil
}

// Format keeps every verb of package fmt from printing the text.
func (v *Value) Format(f fmt.State, _ rune) { fmt.Fprint(f, "****") }
