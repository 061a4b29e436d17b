// Package edition names the sets of defaults that a configuration or a definition can choose. An edition is a year, and
// 0 means that none was chosen.
package edition

import (
	"fmt"
	"strconv"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/base/yamlfile"
)

// The editions.
const (
	Of2026 = 2026 // it applies if none is chosen
	Of2027 = 2027
)

// The variants of 2026 that rules and processes keep in a deployment that has skipped 0.5.0. No file can name them.
const (
	OfRelease3 = 3 // up to 0.3.0: processes neither pass on metadata nor infer versions
	OfRelease4 = 4 // 0.4.0: the same, and rules compare values by their types
)

// OfRelease5 is only for generations of views: up to 0.5.0, collations of the C library had another order.
const OfRelease5 = 5

// Key is the name of the setting.
const Key = "edition"

// Parse reads an edition.
func Parse(text string) (int, error) {
	year, err := strconv.Atoi(text)
	if err != nil || year != Of2026 && year != Of2027 {
		return 0, fmt.Errorf("edition must be %d, or %d for the older defaults", Of2027, Of2026)
	}
	return year, nil
}

// Read returns the edition that a definition names. After a mistake it returns 0.
func Read(w *yamlfile.Walker, n *yaml.Node) int {
	year, err := Parse(n.Value)
	if err != nil {
		w.Addf(n.Line, "%v", err)
	}
	return year
}
