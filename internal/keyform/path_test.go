package keyform

import (
	"errors"
	"testing"
)

func TestPathInPlaceOfMembers(t *testing.T) {
	for _, text := range []string{"json(meta, $.tag)", "json(meta, {u,0})", "json(meta, u.0)", "json(meta, a, u[0])"} {
		if _, _, err := Parse(text); !errors.Is(err, errPath) {
			t.Errorf("%s: got %v, want %v", text, err, errPath)
		}
	}
	column, form, err := Parse("json(meta, 'a.b', $ref)")
	if err != nil || form.Path != "a.b\x00$ref\x00" {
		t.Fatalf("quoted member: got %q, %v", form.Path, err)
	}
	if _, again, err := Parse(form.Format(column)); err != nil || again != form {
		t.Errorf("%s is read as %+v, %v", form.Format(column), again, err)
	}
}
