package views

import "testing"

func TestIntegerKeyIsMatchedByValue(t *testing.T) {
	id := compileView(t, "view: v\nfrom: orders\nsearch:\nfields: [id]\n").IDFields()
	for text, want := range map[string]string{"10.00": "10", "10": "10", "10.50": "10.5"} {
		if got := string(id.Spellings[0].Of([]byte(text))); got != want {
			t.Errorf("%s is spelled %s, want %s", text, got, want)
		}
	}
}
