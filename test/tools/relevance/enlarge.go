package main

import (
	"math"
	"math/rand/v2"
	"strings"
)

const productsPerBrand = 100

// enlarge returns count products whose words are about as frequent as in the catalogue. Each has the category and the
// name of a random product, with one more word, and the sales of another product. It has no description.
//
// A larger catalogue also has more different words. So each brand is a new word, made of the halves of two others.
// The sizes of the brands follow Zipf's law.
func (c *catalog) enlarge(count int) []product {
	random := rand.New(rand.NewPCG(2, 0))
	var words []string
	for _, p := range c.products {
		words = append(words, strings.Fields(typedName(p.Name))...)
	}
	brands := make([]string, 1+count/productsPerBrand)
	for i := range brands {
		a, b := []rune(draw(random, words)), []rune(draw(random, words))
		brands[i] = string(a[:(len(a)+1)/2]) + string(b[len(b)/2:])
	}
	products := make([]product, count)
	for i := range products {
		p := draw(random, c.products)
		products[i] = product{
			ID: int64(i + 1), Name: p.Name + " " + draw(random, words), Category: p.Category,
			Brand: brands[int(math.Pow(float64(len(brands)), random.Float64()))-1], Sold: draw(random, c.products).Sold,
		}
	}
	return products
}
