package pagetest

import (
	"regexp"
	"strconv"

	"github.com/lanternist/lanternist/internal/servers"
)

// Pages use the ports from firstPort on. Each run replaces them by free ones.
const (
	firstPort = 8080
	portCount = 20
)

var address = regexp.MustCompile(`(localhost:|127\.0\.0\.1:|127\.0\.0\.1["'], ?)(\d+)`)

// portMap maps ports to their replacements.
type portMap map[string]string

// newPortMap maps the ports of pages to free ones.
func newPortMap() (portMap, error) {
	free, err := servers.FreePorts(portCount)
	ports := portMap{}
	for i, port := range free {
		ports[strconv.Itoa(firstPort+i)] = strconv.Itoa(port)
	}
	return ports, err
}

// replace replaces the ports in the loopback addresses of a text.
func (m portMap) replace(text string) string {
	return address.ReplaceAllStringFunc(text, func(found string) string {
		parts := address.FindStringSubmatch(found)
		if port, ok := m[parts[2]]; ok {
			return parts[1] + port
		}
		return found
	})
}

func (m portMap) inverse() portMap {
	inverse := portMap{}
	for from, to := range m {
		inverse[to] = from
	}
	return inverse
}
