package e2e

import "strings"

// refusesMisspelt exports events of names that do not exist, with or without a daemon.
func (in *installation) refusesMisspelt() {
	in.t.Helper()
	for _, c := range []struct {
		flag, name string
		code       int
		want       string // on stderr
	}{
		{"--type", "orders.updatd", 2, `did you mean "orders.updated"?`},
		{"--type", "order.placd", 2, `did you mean "order.placed"?`},
		{"--table", "public.ordres", 2, `did you mean "public.orders"?`},
		{"--type", "order.updated", 0, `did you mean "orders.updated"?`},
		{"--type", "invoice.paid", 0, ""},
		{"--type", "shipments.truncated", 0, ""},
	} {
		code, stdout, stderr := in.run("events", "export", c.flag, c.name)
		if code != c.code || stdout != "" || !strings.Contains(stderr, c.want) || (stderr == "") != (c.want == "") {
			in.t.Errorf("events of %s: exit code %d, want %d and %s: %s%s", c.name, code, c.code, c.want, stdout, stderr)
		}
	}
}
