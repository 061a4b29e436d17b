package pagetest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"regexp"
	"strconv"
	"sync"
)

// Pages use the ports from firstPort on. Each run replaces them by a range of free ones.
const (
	firstPort = 8080
	portCount = 20
)

// The ranges lie below the ports of devstack, and below those that systems give to outgoing connections.
const (
	firstRange = 12000
	rangeCount = 400
)

var (
	address = regexp.MustCompile(`(localhost:|127\.0\.0\.1:|127\.0\.0\.1["'], ?)(\d+)`)
	// reserved has the first port of each range that a page of this process has used.
	reserved sync.Map
)

// portMap maps ports to their replacements.
type portMap map[string]string

// freePorts maps the ports of pages to ports that were free a moment ago.
func freePorts(ctx context.Context) (portMap, error) {
	var err error
	for _, n := range rand.Perm(rangeCount) {
		first := firstRange + n*portCount
		if _, taken := reserved.LoadOrStore(first, true); taken {
			continue
		}
		ports := portMap{}
		for i := range portCount {
			ports[strconv.Itoa(firstPort+i)] = strconv.Itoa(first + i)
		}
		if err = ports.checkFree(ctx); err == nil {
			return ports, nil
		}
	}
	return nil, fmt.Errorf("find %d free ports: %w", portCount, err)
}

func (m portMap) checkFree(ctx context.Context) error {
	for _, port := range m {
		listener, err := new(net.ListenConfig).Listen(ctx, "tcp4", "127.0.0.1:"+port)
		if err != nil {
			return err
		}
		if err := listener.Close(); err != nil {
			return err
		}
	}
	return nil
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
