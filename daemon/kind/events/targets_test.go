package events

import (
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
)

// TestNames compares the targets with the settings and with the table of docs/events/targets.md.
func TestNames(t *testing.T) {
	var settings, documented []string
	for f := range reflect.TypeFor[config.Relay]().Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		if f.Type == reflect.TypeFor[config.Secret]() && name != "secret" {
			settings = append(settings, name)
		}
	}
	text, err := os.ReadFile("../../../docs/events/targets.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range regexp.MustCompile("(?m)^\\| `([a-z]+)` (\\|.*){5}\\|$").FindAllStringSubmatch(string(text), -1) {
		documented = append(documented, row[1])
	}
	slices.Sort(settings)
	slices.Sort(documented)
	for _, name := range settings {
		if openers[name] == nil {
			t.Errorf("to: {%s: …} opens no target", name)
		}
	}
	if len(openers) != len(settings) || !slices.Equal(settings, documented) {
		t.Errorf("%d targets, settings %v, documented %v", len(openers), settings, documented)
	}
}
