package views

import "testing"

func TestSpellingsOfBooleans(t *testing.T) {
	hash := func(text string) string {
		return compileView(t, "view: v\nfrom: orders\nfields: {id: , status: {hidden: "+text+"}}\nsearch: {dynamic: "+text+"}").Hash()
	}
	for text, same := range map[string]string{"True": "true", "TRUE": "true", "False": "false", "FALSE": "false"} {
		if hash(text) != hash(same) {
			t.Errorf("%s is not %s", text, same)
		}
	}
}
