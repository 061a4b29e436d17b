package browsertest

import (
	"fmt"
	"net/http"
	"net/url"
)

const furnitureTable = `CREATE TABLE showroom (id int PRIMARY KEY, name text, description text, maker text, colour text, price numeric(8, 2));
	INSERT INTO showroom VALUES
		(1, 'Leather sofa', 'Three seats ` + markup + ` & <em>', 'Oakline', 'brown', 900),
		(2, 'Linen sofa', 'Two seats, with a washable cover', 'Oakline', 'green', 450),
		(3, 'Corner sofa', 'Five seats in soft leather', 'Nordic, "Ltd"', 'brown', 1500),
		(4, 'Sofa bed', 'Sleeps two guests', 'Brightly', 'green', 620),
		(5, 'Café table', 'A round top of marble', 'Brightly', 'white', 120)`

const showroomView = `view: showroom
from: public.showroom
fields:
  name:
  description:
  maker: {as: keyword}
  colour: {as: keyword}
  price:
  range: {many: public.showroom, on: {maker: maker}, fields: [id, price]}
search: {mappings: {range: {type: nested}}}
text: {language: english, fields: {name: 3, description: 1}, synonyms: [[sofa, couch]]}
`

// searchShowroom searches a view with a text section, and chooses values of its facets.
func searchShowroom(u *user) {
	search := func(words string) {
		u.fill("Words", words)
		u.press("Enter")
	}
	shows := func(ids string) {
		u.Helper()
		u.await(fmt.Sprintf(`[...document.querySelectorAll("tbody a")].map((a) => a.textContent).sort().join() === %q`, ids))
	}
	u.open("search/showroom", "Search")
	search("lether couch")
	shows("1,3")
	u.see("tbody tr:first-child mark", "Leather", "sofa")
	u.see(".notice.busy", "Showing results for “leather couch”")
	search("cafe guest")
	shows("4,5")
	u.see(".notice", "No document has all words")
	search("seat")
	u.see("td:has(mark)", "Three seats "+markup+" & <em>")
	u.await(`!document.querySelector(".injected, td em, main .notice")`)

	search("couch")
	shows("1,2,3,4")
	u.activate("Oakline")
	shows("1,2")
	u.activate("Nordic") // the facet still has the other makers
	shows("1,2,3")
	u.activate("brown")
	shows("1,3")
	u.see(`.list [aria-current="true"]`, "Oakline 1", `Nordic, "Ltd" 1`, "brown 2")
	u.inspect("search-text")
	u.activate("Oakline")
	shows("3")
	search("table")
	u.see(".empty", "Nothing matches")
	u.see(`.list [aria-current="true"]`, "Nordic", "brown")
	u.activate("Clear the chosen values")
	shows("5")

	u.fill("In fields", "description")
	search("leather")
	shows("3")
	u.open("search/showroom?q=sofa&boost=price&facets=colour&facets=range.price", "Search")
	u.see("tbody tr:first-child", "Corner sofa")
	u.fill("Filter", "(price>1000 | colour:green)")
	u.press("Enter")
	shows("2,3,4")
	u.activate("green")
	shows("2,4")
	// The chosen price belongs to the last braces that all results meet.
	u.open("search/showroom?pick=range.price,450&pick=range.price,120&filter="+
		url.QueryEscape(`range{id:1,5} ("range"{id:2 | id:4}) -range{id:3} (range{id>0} | name:"} range{")`), "Search")
	shows("1,2")
}

const articlesTable = `CREATE TABLE articles (id int PRIMARY KEY, title text, slug text, url text, body text, live boolean, tags text[], published date);
	INSERT INTO articles SELECT n, 'Notes from the bakery, part ' || n, 'notes-from-the-bakery-part-' || n, '/home/blog/notes-from-the-bakery-part-' || n,
		repeat('The dough rests overnight, and the bread is baked early in the morning. ', 20), true, ARRAY['baking', 'week ' || n % 3],
		date '2026-01-01' + n * n
	FROM generate_series(1, 12) n`

const articlesView = `view: articles
from: public.articles
fields: {title: , slug: , url: , body: , live: , tags: , published: }
search: {}
`

// labelsView has a list that cannot be counted.
const labelsView = `view: labels
from: public.articles
fields: {tags: {as: none}}
search: {}
`

// ratiosView cannot compose a row whose price is 0.
const ratiosView = `view: ratios
from: public.showroom
fields: {ratio: {cel: "1000 / int(row.price)"}}
cache: {}
`

// searchArticles searches documents that have a long text beside long words, and tags beside a constant.
func searchArticles(u *user) {
	u.resize(1360, 850)
	u.open("search/articles?q=bread", "Search")
	u.see(".below mark", "bread")
	u.await(`[...document.querySelectorAll(".with-aside .stack h2")].map((h) => h.textContent).join() === "tags"`)
	u.screenshot("search-long", 1360)
	u.await(`document.querySelectorAll(".below")[3].getBoundingClientRect().bottom < innerHeight`)
	u.activate("week 1")
	u.see("h2", "4 documents")
	u.open("search/labels", "Search")
	u.see("h2", "12 documents")
	u.expectRefusal(http.StatusUnprocessableEntity)
}
