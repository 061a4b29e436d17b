package check

import "testing"

func TestHeading(t *testing.T) {
	for against, want := range map[string]string{againstNone: "The first start will do this:", AgainstDaemon: "Compared with the running daemon:"} {
		if got := (&Report{Against: against}).Heading(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
