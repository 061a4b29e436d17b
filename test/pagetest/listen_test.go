package pagetest

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
)

func TestEveryConfigurationGetsTheReplacedPort(t *testing.T) {
	const base = "source: {url: 'postgres://db/shop', tables: [public.*]}\nviews: [views/*.yaml]\n"
	ports := portMap{"8080": "12000"}
	for _, http := range []string{
		"",
		"# http: {listen: x}\n",
		"http: {max_wait: 5s}\n",
		"http:\n  # a comment\n  cors:\n    - https://a.example\nlog: {level: warn}\n",
		"http:\n  listen: 127.0.0.1:8080\n",
		"http: {listen: \"127.0.0.1:43210\"}\n",
	} {
		edited := ports.replace(withListen(base + http))
		c, err := config.Parse("lanternist.yaml", []byte(edited), nil)
		if err != nil || c.HTTP.Listen != "127.0.0.1:12000" {
			t.Errorf("%q: %v in\n%s", http, err, edited)
		}
		if again := ports.replace(withListen(edited)); again != edited {
			t.Errorf("%q: a second edit gives\n%s", http, again)
		}
		m := machine{home: "/tmp/home", unports: ports.inverse()}
		want := strings.Replace(base+http, "43210", "8080", 1)
		if shown := strings.Join(m.shown(edited), "\n") + "\n"; shown != want {
			t.Errorf("%q: the reader sees\n%s", http, shown)
		}
	}
}
