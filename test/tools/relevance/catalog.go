package main

import (
	"compress/gzip"
	"encoding/csv"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

var productColumns = []string{"id", "name", "brand", "category", "description", "sold"}

type product struct {
	ID          int64  `json:"id"`
	Name        string `json:"name"`
	Brand       string `json:"brand"`
	Category    string `json:"category"`
	Description string `json:"description"`
	Sold        int64  `json:"sold"`
}

// catalog has products, and the statistics of their names.
type catalog struct {
	products  []product
	frequency map[string]int      // of each word in the names
	named     map[string][]string // the ids for each result of typedName
	soldUpTo  []int64             // for each product, the sum of its sales and those of all earlier ones
}

// readCatalog reads a file with productColumns.
func readCatalog(path string) (*catalog, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	text, err := gzip.NewReader(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	rows, err := csv.NewReader(text).ReadAll()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if len(rows) == 0 || !slices.Equal(rows[0], productColumns) {
		return nil, fmt.Errorf("%s: the first line must be %s", path, strings.Join(productColumns, ","))
	}
	var products []product
	for i, row := range rows[1:] {
		id, idErr := strconv.ParseInt(row[0], 10, 64)
		sold, soldErr := strconv.ParseUint(row[5], 10, 32)
		if err := errors.Join(idErr, soldErr); err != nil {
			return nil, fmt.Errorf("%s: row %d: id must be an integer, and sold a count: %w", path, i+2, err)
		}
		if typedName(row[1]) == "" {
			return nil, fmt.Errorf("%s: row %d: the name has no word", path, i+2)
		}
		products = append(products, product{id, row[1], row[2], row[3], row[4], int64(sold)})
	}
	if !slices.ContainsFunc(products, func(p product) bool { return p.Sold > 0 }) {
		return nil, fmt.Errorf("%s: no product was sold; set sold to 1 if the sales are unknown", path)
	}
	return newCatalog(products), nil
}

func newCatalog(products []product) *catalog {
	c := &catalog{products: products, frequency: map[string]int{}, named: map[string][]string{}}
	var sold int64
	for _, p := range products {
		name := typedName(p.Name)
		c.named[name] = append(c.named[name], strconv.FormatInt(p.ID, 10))
		for word := range strings.FieldsSeq(name) {
			c.frequency[word]++
		}
		sold += p.Sold
		c.soldUpTo = append(c.soldUpTo, sold)
	}
	return c
}

// typedName returns a name in lower case, and without punctuation around its words. It does not use the daemon's
// analysis, so that the queries stay the same when that changes.
func typedName(name string) string {
	var words []string
	for word := range strings.FieldsSeq(strings.ToLower(name)) {
		if word = strings.TrimFunc(word, func(r rune) bool { return !unicode.In(r, unicode.L, unicode.M, unicode.N) }); word != "" {
			words = append(words, word)
		}
	}
	return strings.Join(words, " ")
}

// drawSold returns a random product. Its chance is proportional to its sales.
func (c *catalog) drawSold(random *rand.Rand) product {
	i, _ := slices.BinarySearch(c.soldUpTo, 1+random.Int64N(c.soldUpTo[len(c.soldUpTo)-1]))
	return c.products[i]
}

// draw returns a random element.
func draw[T any](random *rand.Rand, list []T) T { return list[random.IntN(len(list))] }
