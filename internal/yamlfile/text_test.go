package yamlfile

import "testing"

func TestDecode(t *testing.T) {
	for data, want := range map[string]string{
		"": "", "a": "a", "a\xff": "a\xff", "\ufeffæ\xff": "æ\xff", "\xff\xfe\xe6\x00": "æ", "\xfe\xff\x00\xe6": "æ", "\xff\xfea\x00b": "a\ufffd",
	} {
		if got := string(DecodeText([]byte(data))); got != want {
			t.Errorf("%q gives %q, want %q", data, got, want)
		}
	}
}
