package harness

import (
	"fmt"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
)

// FreeAddress returns a loopback address with a free port.
func FreeAddress() (string, error) {
	ports, err := servers.FreePorts(1)
	if err != nil {
		return "", err
	}
	return fmt.Sprint("127.0.0.1:", ports[0]), nil
}

// Address is FreeAddress for a test.
func Address(t testing.TB) string {
	t.Helper()
	address, err := FreeAddress()
	if err != nil {
		t.Fatal(err)
	}
	return address
}
