package issuer

import (
	"encoding/json"
	"math"
	"reflect"
	"strings"
	"testing"
)

func TestClaims(t *testing.T) {
	for _, c := range []struct {
		expression, x string // x is the JSON of jwt.x
		want          any
		absent        string
	}{
		{"jwt.x", `"acme"`, "acme", ""},
		{"jwt.x", `true`, true, ""},
		{"jwt.x", `null`, nil, ""},
		{"jwt.x", `9007199254740993`, int64(9007199254740993), ""},
		{"jwt.x", `9007199254740993.0`, int64(9007199254740993), ""},
		{"jwt.x", `18446744073709551615`, uint64(math.MaxUint64), ""},
		{"jwt.x", `0.1`, 0.1, ""},
		{"jwt.x", `[]`, []any{}, ""},
		{"jwt.x", `{"a":[9007199254740993,null]}`, object{"a": []any{int64(9007199254740993), nil}}, ""},
		{"string(jwt.x)", `9007199254740993`, "9007199254740993", ""},
		{"int(jwt.x)", `"9007199254740993"`, int64(9007199254740993), ""},
		{"'shop:' + jwt.sub", `0`, "shop:u1", ""},
		{"jwt.x.map(o, o.id)", `[{"id":1},{"id":2}]`, []any{int64(1), int64(2)}, ""},
		{"has(jwt.y) ? jwt.y : []", `0`, []any{}, ""},
		{"jwt.x", `18446744073709551617`, nil, "does not fit in 64 bits"},
		{"jwt.x", `[{"a":1.00000000000000000001}]`, nil, "does not fit in 64 bits"},
		{"jwt.x", `1e9999`, nil, "does not fit in 64 bits"},
		{"coalesce(jwt.x, [])", `null`, []any{}, ""},
		{"jwt.x == null || 'y' in jwt ? 'none' : 'some'", `0`, "some", ""},
		{"jwt.x == 'guest' ? 'guest' : 'member'", `["guest"]`, nil, "jwt.x is null"},
		{"jwt.y.z", `0`, nil, "no such key: y"},
		{"int(jwt.x)", `"acme"`, nil, "conversion"},
		{"timestamp(jwt.x)", `0`, nil, "convert it with string"},
		{"{1: jwt.x}", `0`, nil, "keys of type int"},
		{"jwt['user_meta' + jwt.x]", `"data"`, nil, "no such key"},
		{"jwt.filter(name, name.contains('meta'))", `0`, []any{}, ""},
		{"jwt.x.map(a, jwt.x.map(b, a + b))", "[" + strings.Repeat("1,", 400) + "1]", nil, "cost limit"},
	} {
		w := newWorld(t, func(s *Settings) { useSecret(s); s.Claims = map[string]string{"c": c.expression, "id": "jwt.sub"} })
		payload := object{"x": json.RawMessage(c.x), "user_metadata": object{}, "unsafe_metadata": object{}, "https://shop.example/user_metadata": object{}}
		token := sign([]byte(testSecret), nil, payload)
		want := object{"id": "u1"}
		if c.absent == "" {
			want["c"] = c.want
		}
		if got := w.accepts(token).Claims; !reflect.DeepEqual(got, want) {
			t.Errorf("%s of %.40s: the claims are %#v, want %#v", c.expression, c.x, got, want)
		}
		p, absent, err := w.set.Explain(t.Context(), token)
		if err != nil || !reflect.DeepEqual(p.Claims, want) || (absent["c"] == nil) != (c.absent == "") ||
			c.absent != "" && !strings.Contains(absent["c"].Error(), c.absent) {
			t.Errorf("%s of %.40s: Explain returns %v, %v, %v; want absent: %q", c.expression, c.x, p, absent, err, c.absent)
		}
	}
}

func TestRequire(t *testing.T) {
	w := newWorld(t, func(s *Settings) { s.Require = "jwt.verified" })
	w.accepts(sign(ecKey, nil, object{"verified": true}))
	for _, value := range []any{false, "true", 1, json.RawMessage("null")} {
		w.refuses(sign(ecKey, nil, object{"verified": value}), "require of the issuer shop is not true: jwt.verified")
	}
	w.refuses(sign(ecKey, nil, nil), "no such key: verified")
	w.refuses(sign(ecKey, nil, object{"verified": true, "aud": "web"}), "its aud is")
}

func TestRequireNeedsTheTypeThatItCompares(t *testing.T) {
	w := newWorld(t, func(s *Settings) { s.Require = "jwt.role != 'anon' && !has(jwt.act)" })
	w.accepts(sign(ecKey, nil, object{"role": "member"}))
	for _, value := range []any{"anon", []string{"anon"}, 1, json.RawMessage("null")} {
		w.refuses(sign(ecKey, nil, object{"role": value}), "require of the issuer shop is not true")
	}
}
