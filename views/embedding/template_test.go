package embedding

import "testing"

func TestTemplate(t *testing.T) {
	const document = `{"name":"Oak \"desk\"","note":null,"blank":" ","n":1.50,"tags":[{"v":"a"},{"v":null},{"v":["b","c"]}],"long":"ééééééééééééééééééééééé"}`
	for template, want := range map[string]string{
		"{name} at {n}":         `Oak "desk" at 1.50`,
		"{{{ tags.v }}}{note}":  "{a, b, c}",
		"by {note}{blank}":      "",
		"{name} {name} {name}.": `Oak "desk" Oak "desk"`,
		"a {long}":              "a ééééééééééé",
	} {
		parsed, err := ParseTemplate(template, 24)
		if got := parsed.Text([]byte(document)); err != nil || got != want {
			t.Errorf("%s: got %q, %v; want %q", template, got, err, want)
		}
	}
	for _, template := range []string{"no field", "{name", "name}", "{}", "{a{b}"} {
		if _, err := ParseTemplate(template, 24); err == nil {
			t.Errorf("%s is accepted", template)
		}
	}
}

// The hash is a key of stored vectors.
func TestHashIgnoresOnlyTheEmbedder(t *testing.T) {
	base := Settings{"e", "m", 3, "{a}", QueryText, 10}
	for _, other := range []Settings{
		{"f", "m", 3, "{a}", QueryText, 10}, {"e", "n", 3, "{a}", QueryText, 10}, {"e", "m", 4, "{a}", QueryText, 10},
		{"e", "m", 3, "{b}", QueryText, 10}, {"e", "m", 3, "{a}", "q: {text}", 10}, {"e", "m", 3, "{a}", QueryText, 11},
	} {
		if same := other.Hash() == base.Hash(); same != (other.Embedder != base.Embedder) {
			t.Errorf("%v has the same hash: %t", other, same)
		}
	}
}
