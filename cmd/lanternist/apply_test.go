package main

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/cmd/lanternist/check"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/views/plan"
)

func TestApplySaysWhenOnlyARestartHelps(t *testing.T) {
	p := &plan.Plan{Restart: []plan.SettingChange{{Name: "telemetry.traces.url", Configured: "https://partner.example"}}}
	const want = `Tables, views, consumers and processes are as configured.

Settings that need a restart
  ! telemetry.traces.url  https://partner.example (now: nothing)

Restart the daemon for the settings marked with ! to take effect.
`
	for _, c := range []*applyCmd{{}, {Wait: true}} {
		var out strings.Builder
		out.WriteString(p.Text())
		if err := c.printResult(&app{stdout: &out}, &config.Config{}, applyAnswer{Plan: p}); err != nil || out.String() != want {
			t.Errorf("wait %t: error %v, output:\n%s", c.Wait, err, out.String())
		}
	}
	for setting, want := range map[string]string{"log.level": "Restart the daemon", "source.slot": "--adopt"} {
		if got := restartAdvice(&config.Config{Cluster: &config.Cluster{}}, []plan.SettingChange{{Name: setting}}); !strings.Contains(got, want) {
			t.Errorf("the advice for %s in a cluster is %q", setting, got)
		}
	}
	if got := (&check.Report{Plan: p, Against: check.AgainstDaemon}).NextStep(); got != "restart the daemon" {
		t.Errorf("the next step after check is %q", got)
	}
}
