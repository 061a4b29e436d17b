package cloud

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/blob"
)

// unusualKeys has characters that gocloud escapes, texts that look like its escapes, and characters that URLs escape.
var unusualKeys = []string{`100%/a#b?c "d"`, "tab\tx", "dots../x", "__0x41__/__0x2f__", "__0x25%", "é+ &=;:@/%41"}

func TestRequestsHaveTheKeys(t *testing.T) {
	withCredentials(t)
	for scheme, address := range clouds {
		for _, key := range append([]string{`back\slash`, "line\nfeed", "../up", "folder/"}, unusualKeys...) {
			for name, use := range map[string]func(*blob.Bucket) error{"read": reading(key), "write": writing(key), "list": listing(key)} {
				r, err := firstRequest(t, address, use)
				must(t, err)
				_, path, _ := strings.Cut(strings.Replace(r.URL.Path, "/b/bucket/o/", "/bucket/", 1), "/bucket/")
				if got := cmp.Or(r.URL.Query().Get("prefix"), r.URL.Query().Get("name"), path); got != key {
					t.Errorf("%s: %s %q names %q", scheme, name, key, got)
				}
			}
		}
	}
}

// checkObjectNames checks that objects are stored under their keys, byte for byte. names lists the bucket without this
// package.
func checkObjectNames(t *testing.T, address string, names func() []string) {
	const folder = `names/100% #?"x"../__0x41__/`
	b := openURL(t, strings.Replace(address, "://bucket", "://bucket/names/100%25%20%23%3F%22x%22../__0x41__", 1))
	for _, key := range unusualKeys {
		must(t, b.WriteAll(t.Context(), key, []byte(key)))
	}
	must(t, b.WriteAll(t.Context(), "large%", make([]byte, 17<<20)))
	keys := slices.Sorted(slices.Values(append([]string{"large%"}, unusualKeys...)))
	var stored []string
	for _, name := range names() {
		if strings.HasPrefix(name, "names/") {
			stored = append(stored, strings.TrimPrefix(name, folder))
		}
	}
	if listed := listKeys(t, b, blob.ListOptions{}); !slices.Equal(stored, keys) || !slices.Equal(listed, keys) {
		t.Errorf("stored %q\nlisted %q\nwant   %q", stored, listed, keys)
	}
	if listed := listKeys(t, b, blob.ListOptions{Prefix: "__0x4", Delimiter: "/"}); !slices.Equal(listed, []string{"__0x41__/"}) {
		t.Errorf("listed the folders %q", listed)
	}
	for _, key := range unusualKeys {
		if text, err := b.ReadAll(t.Context(), key); err != nil || string(text) != key {
			t.Errorf("%q has %q, %v", key, text, err)
		}
		must(t, b.Delete(t.Context(), key))
	}
	if left := listKeys(t, b, blob.ListOptions{}); len(left) != 1 {
		t.Errorf("left after deleting: %q", left)
	}
}
