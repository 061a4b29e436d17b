package check

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
)

func TestJournalOnNATSThatCannotBeOpened(t *testing.T) {
	cfg := &config.Config{Dir: t.TempDir(), Journal: config.Journal{URL: config.NewSecret("tls://nats.invalid?cert_file=client.pem")}}
	cfg.SetDefaults()
	if problems := checkState(t.Context(), cfg); len(problems) != 1 || problems[0].Warning || !strings.Contains(problems[0].What, "set both") {
		t.Errorf("got %+v", problems)
	}
}
