package main

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"

	"github.com/jackc/pgx/v5"
)

const (
	// commonWords is the size of the vocabulary whose words follow Zipf's law. Their ranks begin with 1.
	commonWords = 50_000
	// rareWords is the number of further words. Each product has exactly one of them.
	rareWords = 10_000
)

// textSection makes a view of products searchable with the parameter text.
const textSection = "text: {language: english, fields: {name: 3, description: 1}}\n"

// productsOf returns a view of a table of products, with further sections.
func productsOf(name, table, sections string) subject {
	return subject{
		Name: name, Tables: []string{"public." + table}, View: fmt.Sprintf(`view: %s
from: public.%s
fields:
  id:
  name: {as: text}
  description: {as: text}
  brand: {as: keyword}
  category: {as: keyword}
  seller: {as: keyword}
  price:
  sold:
%s`, name, table, sections),
		Postgres: "{indexes: [sold]}",
		Truth:    "SELECT id::text, row_to_json(p)::text FROM " + table + " p ORDER BY p.id",
		Change:   "UPDATE " + table + " SET name = $2 WHERE id = $1",
	}
}

// word returns the word of a rank. It has three syllables and no x.
func word(rank int) string {
	const consonants, vowels = "bcdfgklmnprstvz", "aeiou"
	const syllables = len(consonants) * len(vowels)
	n, letters := rank*104_729%(syllables*syllables*syllables), make([]byte, 0, 6) // the prime spreads the first letters
	for range 3 {
		letters = append(letters, consonants[n%syllables/len(vowels)], vowels[n%len(vowels)])
		n /= syllables
	}
	return string(letters)
}

// rareWord returns the rare word of a product.
func rareWord(id int) string { return word(commonWords + id%rareWords) }

// createProducts creates a published table of products. They are the same in every run.
func (d *database) createProducts(ctx context.Context, table string, count int) error {
	conn, err := pgx.Connect(ctx, d.url)
	if err != nil {
		return err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	if _, err := conn.Exec(ctx, "CREATE TABLE "+table+" (id bigint, name text, description text, "+
		"brand text, category text, seller text, price integer, sold integer)"); err != nil {
		return fmt.Errorf("create products: %w", err)
	}
	random := rand.New(rand.NewPCG(1, 1))
	zipf := func(ranks float64) int { return int(math.Pow(ranks, random.Float64())) }
	words := func(least, most int) string {
		list := make([]string, least+random.IntN(most-least+1))
		for i := range list {
			list[i] = word(zipf(commonWords))
		}
		return strings.Join(list, " ")
	}
	_, err = conn.CopyFrom(ctx, pgx.Identifier{table}, []string{"id", "name", "description", "brand", "category", "seller", "price", "sold"},
		pgx.CopyFromSlice(count, func(i int) ([]any, error) {
			return []any{
				i + 1, words(2, 5), words(7, 19) + " " + rareWord(i+1), fmt.Sprint("Brand ", zipf(200)),
				fmt.Sprint("Category ", random.IntN(30)), fmt.Sprint("user-", i%2), random.IntN(1000), 100_000 / zipf(100_000),
			}, nil
		}))
	if err != nil {
		return fmt.Errorf("fill products: %w", err)
	}
	return execAll(ctx, d.url, "ALTER TABLE "+table+" ADD PRIMARY KEY (id)",
		"ALTER PUBLICATION "+publication+" ADD TABLE "+table, "VACUUM (FREEZE, ANALYZE) "+table)
}
