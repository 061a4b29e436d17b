package secret_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/secret"
)

// TestUnescapedPassword checks that a password with special characters is refused, and that nothing of it is shown.
func TestUnescapedPassword(t *testing.T) {
	for _, text := range []string{
		"postgres://postgres:p@ss/w:rd@postgres:5432/shop",
		"postgres://postgres:Hun/ter@db:5432/shop",
		"postgres://postgres:12/Hun@db:5432/shop",
		"postgres://postgres:Hun?ter@db:5432/shop",
		"postgres://postgres:12?Hun@db:5432/shop",
		"postgres://postgres:12?Hun=ter@db:5432/shop",
		"postgres://postgres:Hun#ter@db:5432/shop",
		"postgres://postgres:Hun%ter@db:5432/shop",
		"postgres://postgres:Hun ter@db:5432/shop",
		"postgres://postgres:Hun[ter@db:5432/shop",
		"postgres://postgres:first@Hun@127.0.0.1:5432/db",
		"postgresql://me@server:Hun@db/shop",
		"postgres://postgres:first@Hun?a=b@db/shop",
		"postgres://db?password=first@Hun",
		"redis://:first@Hun?ter@cache:6379",
		"redis://:Hun#ter2secret@127.0.0.1:6379",
		"redis+sentinel://:Hun/ter@a:1,b:2/0?master_name=m",
		"https://elastic:Hun/ter@es1:9200,https://es2:9200",
		"https://es1:9200,https://elastic:Hun#ter@es2:9200",
		"nats://me:Hun,ter@n:4222",
		"host=db password=Hun ter user=app",
		"host=db password='Hun'ter' user=app",
		"host=db password='Hun",
	} {
		err := secret.CheckURLs(text)
		if err == nil {
			t.Errorf("%s is accepted", text)
			continue
		}
		for _, part := range []string{"Hun", "ter2", "p@ss", "ss/", "w:rd"} {
			if strings.Contains(err.Error(), part) || strings.Contains(secret.MaskURLs(text), part) {
				t.Errorf("%s: %q is shown by %q or %q", text, part, err, secret.MaskURLs(text))
			}
		}
	}
}

func TestValidURLs(t *testing.T) {
	for text, masked := range map[string]string{
		"postgres://u:p%40ss%2Fw%3Ard@h:5432/db?sslmode=require": "postgres://u:****@h:5432/db?sslmode=require",
		"redis://u:a@b@h/0":                                               "redis://u:****@h/0",
		"postgres://u:a:b@h1:5432,h2,h3:5433/db":                          "postgres://u:****@h1:5432,h2,h3:5433/db",
		"postgres://h/db?user=me@corp&password=a@b/c":                     "postgres://h/db?user=me@corp&password=****",
		"postgres://h:5432/?user=me@corp":                                 "postgres://h:5432/?user=me@corp",
		"s3://bucket?kmskeyid=alias/archive":                              "s3://bucket?kmskeyid=alias/archive",
		"postgres:///db?host=/var/run/postgresql&sslkey=/k":               "postgres:///db?host=/var/run/postgresql&sslkey=/k",
		"redis://[::1]:6379/1":                                            "redis://[::1]:6379/1",
		"unix:///run/redis.sock":                                          "unix:///run/redis.sock",
		"redis+sentinel://:s@a:1/0?master_name=m&password=p&addr=b:2":     "redis+sentinel://:****@a:1/0?master_name=m&password=****&addr=b:2",
		"http://es1:9200, http://e:p,q@es2:9200":                          "http://es1:9200,http://e:****@es2:9200",
		"nats://token@a:4222,nats://b:4222":                               "nats://****@a:4222,nats://b:4222",
		"nats://a:4222,b:4222":                                            "nats://a:4222,b:4222",
		"s3://bucket?region=eu":                                           "s3://bucket?region=eu",
		"file://data/archive":                                             "file://data/archive",
		"host=db user=app password='two words' options='-c a=\\'b\\' -d'": "****",
		"host = db  password = p\\ q":                                     "****",
		"secret":                                                          "****",
		"":                                                                "",
	} {
		if err := secret.CheckURLs(text); err != nil {
			t.Errorf("%s: %v", text, err)
		}
		if got := secret.MaskURLs(text); got != masked {
			t.Errorf("%s is shown as %s, want %s", text, got, masked)
		}
	}
}

func TestMaskEndpoint(t *testing.T) {
	for text, want := range map[string]string{
		"http://user:PW@host:81/drop/SECRET1?token=T&sig=SECRET2&code=SECRET3": "http://host:81/****",
		"https://host?SECRET":      "https://host/****",
		"https://SECRET@host/":     "https://host/",
		"https://host":             "https://host",
		"https://u:SE/CRET@host/a": "****",
		"host/SECRET":              "****",
		"":                         "",
	} {
		if got := secret.MaskEndpoint(text); got != want {
			t.Errorf("%s is shown as %s, want %s", text, got, want)
		}
	}
}

func TestSplit(t *testing.T) {
	got := secret.SplitURLs("http://u:a,b@es1:9200,http://es2:9200, https://es3")
	if want := []string{"http://u:a,b@es1:9200", "http://es2:9200", "https://es3"}; !slices.Equal(got, want) {
		t.Errorf("split into %q, want %q", got, want)
	}
}
