package main

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/internal/output"
)

type keysCmd struct {
	New keysNewCmd `cmd:"" help:"Print a new random key, and the settings with its hash. Needs no daemon and changes no file."`
}

type keysNewCmd struct {
	Name  string   `arg:"" help:"The name of the key in the configuration and in the audit log, such as mailer."`
	Scope []string `help:"A scope of the key, such as monitor or queue:mail. Repeat it for several." placeholder:"SCOPE"`
	JSON  bool     `help:"Print as JSON."`
}

// newKey is a key as --json prints it.
type newKey struct {
	Name   string   `json:"name"`
	Key    string   `json:"key"`
	SHA256 string   `json:"sha256"`
	Scopes []string `json:"scopes"`
}

// Run prints a new key.
func (c *keysNewCmd) Run(a *app) error {
	errs := []error{access.CheckName(c.Name)}
	var quoted []string
	for _, scope := range c.Scope {
		_, err := access.ParseScope(scope)
		errs, quoted = append(errs, err), append(quoted, strconv.Quote(scope))
	}
	if err := errors.Join(errs...); err != nil {
		return badInput(err)
	}
	key := newKey{Name: c.Name, Key: access.NewKey(), Scopes: append([]string{}, c.Scope...)}
	key.SHA256 = access.HashOf(key.Key).String()
	if c.JSON {
		return output.JSON(a.stdout, key)
	}
	scopes := "[" + strings.Join(quoted, ", ") + "]"
	if len(quoted) == 0 {
		scopes += "   # such as [monitor]; or replace this line by claims: {tenant: acme}"
	}
	_, err := fmt.Fprintf(a.stdout, `Give this key to its program. It is not stored, and cannot be shown again:

%s

Add this to the configuration:

access:
  keys:
    %s:
      sha256: [%q]
      scopes: %s
`, key.Key, key.Name, key.SHA256, scopes)
	return err
}
