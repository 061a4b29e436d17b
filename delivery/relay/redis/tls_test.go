package redis

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack/tlsproxy"
)

func TestPrivateAuthority(t *testing.T) {
	address, caFile := tlsproxy.Start(t, start(t).client.Options().Addr)
	url := "rediss://" + address + "?stream=orders"
	if err := open(t, url).Check(t.Context()); err == nil || !strings.Contains(err.Error(), "certificate") {
		t.Errorf("without ca_file: %v", err)
	}
	must(t, open(t, url+"&ca_file="+caFile).Check(t.Context()))
}
