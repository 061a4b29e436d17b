package devstack_test

import (
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
)

func TestLocalesHaveTheirOrders(t *testing.T) {
	for locale, want := range map[devstack.Locale]string{
		devstack.LocaleC:    "B _c a É",
		devstack.LocaleLibc: "a B _c é",
		devstack.LocaleICU:  "_c a B é",
	} {
		t.Run(string(locale), func(t *testing.T) {
			var got string
			err := devstack.Postgres(t, devstack.WithLocale(locale)).Conn(t.Context()).QueryRow(t.Context(),
				`SELECT string_agg(v, ' ' ORDER BY v) FROM unnest(ARRAY['a', 'B', '_c', lower('É')]) v`).Scan(&got)
			if err != nil || got != want {
				t.Errorf("got %q, %v; want %q", got, err, want)
			}
		})
	}
}
