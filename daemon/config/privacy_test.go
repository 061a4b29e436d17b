package config

import (
	"strings"
	"testing"
)

const privacyOf = minimal + `privacy:
  keys: {key: "${KEY}"}
  subjects:
`

func TestPrivacy(t *testing.T) {
	const hex = "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"
	text := privacyOf + `    customer:
      public.customers: {id: id, columns: [name, email]}
`
	for name, key := range map[string]string{"hexadecimal": hex, "base64": "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="} {
		c, err := Parse("l.yaml", []byte(text), lookup(map[string]string{"DATABASE_URL": "x", "KEY": key}))
		if err != nil {
			t.Fatal(err)
		}
		master, err := c.Privacy.Keys.Master()
		if err != nil || len(master) != 32 || master[31] != 31 {
			t.Errorf("%s: the key is %x, %v", name, master, err)
		}
		if got := c.Privacy.Subjects["customer"]["public.customers"]; got.ID != "id" || len(got.Columns) != 2 || c.Privacy.Keys.Dir != "data/keys" {
			t.Errorf("%+v", c.Privacy)
		}
	}
}

func TestPrivacyThatCannotBe(t *testing.T) {
	text := privacyOf + `    customer:
      public.customers: {id: id, columns: [name, id]}
      orders: {columns: [address]}
      public.carts: {id: customer_id}
    courier:
      public.customers: {id: courier_id, columns: [name], prefx: c-}
`
	_, err := Parse("l.yaml", []byte(text), lookup(map[string]string{"DATABASE_URL": "x", "KEY": "short"}))
	if err == nil {
		t.Fatal("accepted")
	}
	for _, want := range []string{
		`l.yaml:6: privacy.keys.key: it must be 32 bytes in base64 or hexadecimal; make one: openssl rand -base64 32`,
		`l.yaml:9: privacy.subjects.customer.public.customers.id: id identifies the subject of a row`,
		`l.yaml:10: privacy.subjects.customer.orders: "orders" must be schema.table; did you mean "public.orders"?`,
		`l.yaml:10: privacy.subjects.customer.orders.id is missing`,
		`l.yaml:11: privacy.subjects.customer.public.carts.columns is missing`,
		`l.yaml:9: privacy.subjects.customer.public.customers.columns: name is named twice, also for courier`,
		`l.yaml:13: unknown setting "privacy.subjects.courier.public.customers.prefx"; did you mean "prefix"?`,
	} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("no problem says %s in:\n%v", want, err)
		}
	}
}
