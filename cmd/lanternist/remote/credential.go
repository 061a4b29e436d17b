package remote

import (
	"net/http"
	"os"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi/access"
)

// keyVariable is the environment variable with the key that commands send.
const keyVariable = "LANTERNIST_KEY"

// credential is what a client sends to the daemon.
type credential struct {
	text   string
	source string // for messages
}

// environmentKey returns the key in the environment, or "". It ignores a value that lacks the prefix of keys, because a
// configuration may use the variable for another secret.
func environmentKey() string {
	if key := strings.TrimSpace(os.Getenv(keyVariable)); strings.HasPrefix(key, access.KeyPrefix) {
		return key
	}
	return ""
}

// credentialFor prefers the key in the environment to http.token, so that the audit log names the caller.
func credentialFor(cfg *config.Config) credential {
	if key := environmentKey(); key != "" {
		return credential{key, "the key in $" + keyVariable}
	}
	return credential{cfg.HTTP.Token.Reveal(), "http.token of " + cfg.File}
}

// hint returns what to add to the message of an answer with a status, or "".
func (c credential) hint(status int) string {
	const setKey = "set $" + keyVariable + " to a key, which begins with " + access.KeyPrefix
	switch {
	case status == http.StatusUnauthorized && c.text == "":
		return "; the command has sent no credential: set http.token to the daemon's token, or " + setKey
	case status == http.StatusUnauthorized:
		return "; the daemon does not accept " + c.source
	case status == http.StatusForbidden && strings.HasPrefix(c.text, access.KeyPrefix):
		return "; the command has sent " + c.source
	}
	return ""
}
