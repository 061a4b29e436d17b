package restrictedtest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// order is a document of the view.
type order struct {
	ID         int               `json:"id"`
	Secret     string            `json:"secret"`
	Tenant     string            `json:"tenant"`
	Owner      int               `json:"owner"`
	Status     *string           `json:"status"`
	Title      string            `json:"title"`
	Code       string            `json:"code"`
	Note       string            `json:"note"`
	Total      *float64          `json:"total"`
	PlacedAt   *string           `json:"placed_at"`
	Attributes map[string]string `json:"attributes"`
	Customer   customer          `json:"customer"`
	Items      []item            `json:"items"`
}

type customer struct {
	Name  string `json:"name"`
	Email string `json:"email"`
}

type item struct {
	SKU      string `json:"sku"`
	Qty      int    `json:"qty"`
	Supplier string `json:"supplier"`
}

// own returns an order that the member may read.
func own(id int, title string) order { return order{ID: id, Tenant: "acme", Owner: 1, Title: title} }

// foreign returns an order of another tenant.
func foreign(id int, title string) order {
	return order{ID: id, Tenant: marker, Owner: 1, Title: title}
}

// vocabulary has the words of all texts, visible or not.
var vocabulary = []string{"red", "blue", "lamp", "lantern", "land", "desk", "zebra", "12"}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// orNull returns a pointer to a value, or sometimes nil.
func orNull[T any](random *rand.Rand, value T) *T { return oneOf(random, &value, &value, &value, nil) }

func sentence(random *rand.Rand) string {
	words := make([]string, random.IntN(4))
	for i := range words {
		words[i] = oneOf(random, vocabulary...)
	}
	return strings.Join(words, " ")
}

// randomOrder returns an order of the member that has nothing in its hidden fields.
func randomOrder(random *rand.Rand, id int) order {
	o := own(id, sentence(random))
	o.Note, o.Customer.Name = sentence(random), sentence(random)
	o.Status = orNull(random, oneOf(random, "open", "paid", "red", fmt.Sprint("s", random.IntN(40))))
	o.Total, o.PlacedAt = orNull(random, float64(random.IntN(8))/2), orNull(random, fmt.Sprintf("2026-01-%02d", 1+random.IntN(5)))
	for range random.IntN(3) {
		o.Items = append(o.Items, item{SKU: oneOf(random, "a", "b", "c"), Qty: random.IntN(3)})
	}
	return o
}

// withSecrets returns an order with random hidden fields.
func withSecrets(random *rand.Rand, o order) order {
	hidden := func() string { return sentence(random) + " " + marker }
	o.Owner, o.Secret, o.Customer.Email = 1+random.IntN(2), hidden(), hidden()
	o.Code, o.Attributes = oneOf(random, vocabulary...), map[string]string{"color": hidden()}
	o.Items = slices.Clone(o.Items)
	for i := range o.Items {
		o.Items[i].Supplier = hidden()
	}
	return o
}

// orderIDs bounds the ids of random orders.
const orderIDs = 120

// amongOthers returns the member's orders with random hidden fields, and random orders of others, in random order.
func amongOthers(random *rand.Rand, visible []order) (all []order) {
	for _, id := range random.Perm(orderIDs) {
		if i := slices.IndexFunc(visible, func(o order) bool { return o.ID == id }); i >= 0 {
			all = append(all, withSecrets(random, visible[i]))
			continue
		}
		o := withSecrets(random, randomOrder(random, id))
		o.Note += " " + marker
		switch random.IntN(3) {
		case 0:
			continue
		case 1:
			o.Tenant = oneOf(random, "ACME", "acme ", "acm")
		default:
			o.Owner = 3
		}
		all = append(all, o)
	}
	return all
}
