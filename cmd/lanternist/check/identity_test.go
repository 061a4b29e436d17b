package check

import (
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
)

func TestNamesDeployment(t *testing.T) {
	for text, want := range map[string]bool{
		"source: {slot: '${UNSET}'}":           false,
		"control: {dir: [a]}":                  false,
		"journal: {schema: a}":                 false,
		"source: {slot: a, spool: '${UNSET}'}": true,
		"mirror: {url: a}":                     true,
	} {
		cfg, err := config.Parse("l.yaml", []byte(text), func(string) (string, bool) { return "", false })
		if namesDeployment(cfg, err) != want {
			t.Errorf("%s: want %t for:\n%v", text, want, err)
		}
	}
}
