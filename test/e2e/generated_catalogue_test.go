package e2e

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
)

// catalogueWord is a word or phrase of the catalogue, with the result of its analysis.
type catalogueWord struct {
	written  string
	spelling string // in lower case and without accents
	stem     string // equal for the forms of one English word
	group    string // equal for synonyms
}

// catalogueWords are so different that a typo has only one correction. All of them can be written in LATIN1.
var catalogueWords = func() (list []catalogueWord) {
	for _, text := range []string{
		"Lamps lamps lamp", "running running run", "runs runs run", "Café cafe", "crème creme", "Straße strasse", "Åland aland",
		"smørrebrød smorrebrod", "leather", "marble", "wardrobe", "upholstery", "GIFT gift", "x4711", "walnut", "bookshelf", "oak",
	} {
		parts := strings.Fields(text)
		last := parts[len(parts)-1]
		list = append(list, catalogueWord{parts[0], parts[min(1, len(parts)-1)], last, ""})
	}
	return append(list, catalogueWord{"sofa", "sofa", "sofa", "sofa"}, catalogueWord{"couch", "couch", "couch", "sofa"},
		catalogueWord{"patio bench", "patio bench", "patio", ""}, catalogueWord{"TV", "tv", "tv", "tv"}, catalogueWord{"television set", "television set", "television", "tv"})
}()

// catalogueCentres are the latitudes and longitudes around which places lie: a town, both sides of 180°, and the poles.
var catalogueCentres = [][2]float64{{59.91, 10.75}, {-16.8, 179.99}, {-16.8, -179.99}, {89.99, 30}, {-90, 0}, {0, 0}}

// catalogueRows is the highest id.
const catalogueRows = 80

// generatedCatalogue is a table of products, and its view with a text section and a place. Two columns that the view
// does not show have the spellings and the meanings of each product's words, so that SQL can evaluate a text.
type generatedCatalogue struct {
	world   *generatedWorld
	english bool
	unseen  []string // the catalogueFeatures that the test has not yet used in a search with hits
}

func newCatalogue(w *generatedWorld) *generatedCatalogue {
	c := &generatedCatalogue{world: w, english: w.random.IntN(3) > 0, unseen: slices.Clone(catalogueFeatures)}
	w.exec(`CREATE TABLE catalogue (id int PRIMARY KEY, name text, description text, brand text, price numeric(8, 2), added date,
		place point, spellings text[], meanings text[])`)
	w.exec(`CREATE TABLE variants (id int PRIMARY KEY, product int, colour text, size int)`)
	for id := range 2 * catalogueRows {
		c.writeVariant(id)
	}
	for id := range catalogueRows - 10 {
		c.write(id)
	}
	return c
}

func (c *generatedCatalogue) view() []byte {
	language := map[bool]string{true: "language: english, "}[c.english]
	return []byte(`view: catalogue
from: public.catalogue
fields: {id: , name: , description: , brand: {as: keyword}, price: , added: , place: {as: geo_point},
  variants: {many: public.variants, on: {product: id}, fields: [colour, size]}}
search: {mappings: {variants: {type: nested}}}
alphabetical: {name: sv}
text: {` + language + `fields: {name: 3, description: 1}, boost: id, synonyms: [[sofa, couch], [tv, television set]]}
`)
}

// meaning returns a text that is equal for the words that find each other.
func (c *generatedCatalogue) meaning(w catalogueWord) string {
	switch {
	case w.group != "":
		return w.group
	case c.english:
		return w.stem
	}
	return w.spelling
}

// write inserts or replaces a product. Each word is in one of the first products, so the first load has them all.
func (c *generatedCatalogue) write(id int) {
	r := c.world.random
	var written, spellings, meanings []string
	for i := range 2 + r.IntN(5) {
		w := oneOf(r, catalogueWords...)
		if i == 0 && id < len(catalogueWords) {
			w = catalogueWords[id]
		}
		written, spellings, meanings = append(written, w.written), append(spellings, w.spelling), append(meanings, c.meaning(w))
	}
	orNull := func(value string) *string { return oneOf(r, &value, &value, &value, &value, nil) }
	latitude, longitude := newPlace(r)
	c.world.exec(fmt.Sprint("DELETE FROM catalogue WHERE id = ", id))
	c.world.exec(fmt.Sprintf(`INSERT INTO catalogue VALUES (%d, $1, $2, $3, $4::text::numeric, $5::text::date, $6::text::point,
		string_to_array($7, ','), string_to_array($8, ','))`, id),
		strings.Join(written[:2], " "), strings.Join(written[2:], ", "), orNull(newBrand(r)), orNull(quarters(r)), orNull(newDay(r)),
		orNull(fmt.Sprintf("(%f,%f)", longitude, latitude)), strings.Join(spellings, ","), strings.Join(meanings, ","))
}

// writeVariant inserts a variant, or moves it to another product.
func (c *generatedCatalogue) writeVariant(id int) {
	r := c.world.random
	c.world.exec(fmt.Sprintf("INSERT INTO variants VALUES (%d, %d, '%s', %d) ON CONFLICT (id) DO UPDATE SET product = excluded.product",
		id, r.IntN(catalogueRows), oneOf(r, "red", "blue"), r.IntN(4)))
}

// change replaces, adds and deletes products, but keeps the first ones.
func (c *generatedCatalogue) change() {
	id := func() int { return len(catalogueWords) + c.world.random.IntN(catalogueRows-len(catalogueWords)) }
	for range 5 {
		c.write(id())
		c.writeVariant(id())
	}
	c.world.exec(fmt.Sprint("DELETE FROM catalogue WHERE id = ", id()))
}

func newBrand(r *rand.Rand) string { return oneOf(r, "Brightly", "Nordic", "Woodline", "Zenith") }

func newDay(r *rand.Rand) string {
	return fmt.Sprintf("202%d-0%d-%02d", 5+r.IntN(2), 1+r.IntN(3), oneOf(r, 1, 2, 28))
}

// newPlace generates a place near a centre, with six decimals. Beyond a pole or 180°, it continues on the other side.
func newPlace(r *rand.Rand) (latitude, longitude float64) {
	centre, spread := oneOf(r, catalogueCentres...), oneOf(r, 0, 0.001, 0.05, 0.05, 3)
	latitude, longitude = centre[0]+spread*(2*r.Float64()-1), centre[1]+spread*(2*r.Float64()-1)
	if math.Abs(centre[0]) > 89 {
		longitude = 360 * r.Float64()
	}
	if math.Abs(latitude) > 90 {
		latitude = math.Copysign(180, latitude) - latitude
	}
	return math.Round(latitude*1e6) / 1e6, math.Round(math.Remainder(longitude, 360)*1e6) / 1e6
}
