package browsertest

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/jwttest"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestInstantSearch uses the widgets of react-instantsearch with the adapter of the TypeScript client. After each
// action, the whole page must equal what SQL returns.
func TestInstantSearch(t *testing.T) {
	testplan.Subject(t, "tools/browser")
	program := findChromium(t)
	d, site := openSearchSite(t)
	browser := startChromium(t, program)
	run := func(name, path string, task func(*shopper)) {
		t.Run(name, func(t *testing.T) {
			s := &shopper{user: &user{T: t, deployment: d, browser: browser}, conn: d.db.Conn(t.Context()), view: "in_" + name}
			s.resize(1280, 800)
			s.call("Page.navigate", object{"url": site + path})
			task(s)
			for _, message := range browser.console {
				t.Errorf("the browser's console has %.900s", message)
			}
			browser.console = nil
		})
	}
	jwt := jwttest.Signed(t, searchSecret, searchIssuer, object{"sub": "ann", "tenant": searchTenant})
	for _, engine := range []string{"postgres", "elasticsearch"} {
		run(engine, "/widgets.html?"+url.Values{"view": {"in_" + engine}, "token": {jwt}}.Encode(), func(s *shopper) {
			s.where, s.order = map[string]string{}, "id"
			s.compare()
			turnPages(s)
			searchLists(s)
			combineWidgets(s)
			readOwnWrite(s)
			filterByUnfitValues(s)
			s.click("#unsupported", "")
			s.see("[role=alert]", "does not support aroundLatLngViaIP")
		})
	}
	run("example", "/", useSearchExample)
	run("wrong URLs", "/", openWrongURLs)
	run("autocomplete", "/autocomplete.html", clearAutocomplete)
}

func turnPages(s *shopper) {
	s.click(".ais-InfiniteHits-loadMore", "")
	s.page = 1
	s.compare()
	s.click(".ais-Pagination-item--page a", "3")
	s.page = 2
	s.compare()
	s.read(`document.querySelector("select").focus()`)
	s.press("ArrowDown")
	s.order, s.page = "price DESC, id", 0
	s.compare()
}

func searchLists(s *shopper) {
	for _, c := range []struct{ typed, condition string }{
		{"LINE", "value ILIKE '%line%'"}, {"<img", "value LIKE '%<img%'"}, {"secret", "false"}, {"maker 26", "value LIKE 'Maker 26%'"},
		{"zeni", "value = 'Zénith'"}, // is not among the first 1,000 values
	} {
		s.write("#brands input[type=search]", c.typed)
		s.awaitPart("brands", s.counts("brand", "brand", c.condition, "false"))
	}
	s.see("#brands mark", "Zéni")
	s.click("#brands label", "Zénith")
	s.chooseBrands("Zénith")
	s.click("#brands label", "Zénith")
	s.chooseBrands()
}

func combineWidgets(s *shopper) {
	s.click("#brands label", "-5 Degrees")
	s.chooseBrands("-5 Degrees")
	for _, brand := range []string{"<img class=injected src=x>", `A: "B", C*`} {
		s.click("#brands label", brand)
		s.chooseBrands(append(s.brands, brand)...)
	}
	s.click("#tags label", "new")
	s.refine("tags", "tags @> '{new}'")
	s.write("#tags input[type=search]", "al")
	s.awaitPart("tags", s.counts("unnest(tags)", "", "value = 'sale'", "false"))
	s.click("#tags label", "sale")
	s.refine("tags", "tags @> '{new,sale}'")
	s.click(".ais-Menu-link", "green")
	s.refine("color", "color = 'green'")
	s.click(".ais-Menu-link", "red")
	s.refine("color", "color = 'red'")
	s.click(".ais-ToggleRefinement-checkbox", "")
	s.refine("in_stock", "in_stock")
	s.chooseCategory("Home")

	before := s.requests.Load()
	s.write("#text input", "lam")
	s.expectWord("lamp")
	if n := s.requests.Load() - before; n != 1 {
		s.Errorf("a keystroke with five chosen facets has sent %d requests, want 1", n)
	}
	s.write(".ais-RangeInput-input--min", "10")
	s.write(".ais-RangeInput-input--max", "90")
	s.click(".ais-RangeInput-submit", "")
	s.refine("price", "price BETWEEN 10 AND 90")
	s.chooseCategory("Home", "Indoor")
	s.chooseCategory("Home", "Indoor", "Small")
	s.click(".ais-ClearRefinements-button", "")
	s.where, s.brands, s.path = map[string]string{"text": s.where["text"]}, nil, nil
	s.compare()
	s.see(".ais-Hits-item", `<img class=injected src=x> Lamp &amp; "shade"`)

	// Each of these keystrokes supersedes the search of the one before.
	s.write("#text input", "c")
	for _, letter := range "hiar" {
		s.call("Input.insertText", object{"text": string(letter)})
	}
	s.see("output", "idle: chiar")
	s.expectWord("chair")
	s.click(".ais-InfiniteHits-loadMore", "")
	s.page = 1
	s.compare()
}

// readOwnWrite checks the first answer after a write, without waiting for the view.
func readOwnWrite(s *shopper) {
	var xid string
	must(s.T, s.conn.QueryRow(s.Context(), "UPDATE articles SET name = $1 WHERE id = 5 RETURNING 'xid:' || pg_current_xact_id()", s.view).Scan(&xid))
	got := s.read(fmt.Sprintf(`api.wrote(%q), client.search([{indexName: %q, params: {filters: "id = 5"}}]).then((r) => r.results[0].hits[0].name)`, xid, s.view))
	if got != s.view {
		s.Errorf("the name is %q after the write of %q", got, s.view)
	}
}

// filterByUnfitValues sends what a URL such as ?price=abc makes of a widget.
func filterByUnfitValues(s *shopper) {
	got := s.read(fmt.Sprintf(`Promise.all([{numericFilters: ["price>=abc"]}, {facetFilters: ["in_stock:abc"]}, {facetFilters: [["price:abc", "color:green"]]}]
		.map((params) => client.search([{indexName: %q, params}]))).then((all) => all.map((r) => r.results[0].nbHits).join())`, s.view))
	if want := "0,0," + s.list("SELECT count(*)::text FROM articles WHERE color = 'green'")[0]; got != want {
		s.Errorf("the totals are %v, want %s", got, want)
	}
	s.allowFailedRequests("status of 422")
}

// shopper uses the widgets with the mouse, and keeps the same choices as SQL.
type shopper struct {
	*user
	conn *pgx.Conn
	view string

	where  map[string]string // a condition for each widget
	order  string
	page   int
	word   string // that the hits mark
	brands []string
	path   []string // in the hierarchical menu
}

// click clicks the first element that matches a selector and begins with a text.
func (s *shopper) click(selector, text string) {
	s.Helper()
	element := fmt.Sprintf("[...document.querySelectorAll(%s)].find((e) => e.textContent.startsWith(%s))", asJSON(selector), asJSON(text))
	s.await(element)
	place := s.read(`((e) => { e.scrollIntoView({block: "center"}); const r = e.getClientRects()[0]; return [r.x + 5, r.y + r.height / 2]; })(` + element + ")").([]any)
	for _, kind := range []string{"mousePressed", "mouseReleased"} {
		s.call("Input.dispatchMouseEvent", object{"type": kind, "x": place[0], "y": place[1], "button": "left", "clickCount": 1})
	}
}

// write replaces the text of a field.
func (s *shopper) write(selector, text string) {
	s.Helper()
	s.click(selector, "")
	s.call("Input.dispatchKeyEvent", object{"type": "keyDown", "commands": []string{"selectAll"}})
	s.call("Input.insertText", object{"text": text})
}

// expectWord compares the page after the search box has got a text that stands for a word.
func (s *shopper) expectWord(word string) {
	s.Helper()
	s.word = word
	s.refine("text", `name ~* '\m`+word+"'")
}

func (s *shopper) chooseBrands(brands ...string) {
	s.Helper()
	s.brands = brands
	s.refine("brand", fmt.Sprintf("(%t OR %s)", len(brands) == 0, s.amongBrands("brand")))
}

func (s *shopper) amongBrands(column string) string {
	return column + " IN ('" + strings.Join(s.brands, "', '") + "')"
}

func (s *shopper) chooseCategory(path ...string) {
	s.Helper()
	s.click(".ais-HierarchicalMenu-link", path[len(path)-1])
	s.path = path
	s.refine("category", inCategory(path))
}

func inCategory(path []string) string {
	return fmt.Sprintf("(ARRAY[room, kind, size])[:%d] = '{%s}'", len(path), strings.Join(path, ","))
}

// refine sets the condition of a widget, and compares the page.
func (s *shopper) refine(widget, condition string) {
	s.Helper()
	s.where[widget], s.page = condition, 0
	s.compare()
}

// matches returns the FROM and WHERE of the articles that all widgets but one select.
func (s *shopper) matches(except string) string {
	sql := " FROM articles WHERE tenant = '" + searchTenant + "' AND price NOT BETWEEN 13 AND 14"
	for widget, condition := range s.where {
		if widget != except {
			sql += " AND " + condition
		}
	}
	return sql
}

func (s *shopper) list(sql string) []string {
	s.Helper()
	rows, err := s.conn.Query(s.Context(), sql)
	must(s.T, err)
	list, err := pgx.CollectRows(rows, pgx.RowTo[string])
	must(s.T, err)
	return list
}

// counts returns a list's ten items as "value=count". The chosen values come first, and then the most frequent ones.
func (s *shopper) counts(value, widget, listed, chosen string) []string {
	s.Helper()
	return s.list(fmt.Sprintf(`SELECT value || '=' || count(*) FROM (SELECT %s::text AS value %s) v WHERE value IS NOT NULL AND %s
		GROUP BY value ORDER BY (%s) IS TRUE DESC, count(*) DESC, value COLLATE "C" LIMIT 10`, value, s.matches(widget), listed, chosen))
}

// compare waits until each widget shows what SQL returns.
func (s *shopper) compare() {
	s.Helper()
	names := fmt.Sprintf(`SELECT regexp_replace(name, '\m(%s)\M', '[\1]', 'gi') %s ORDER BY %s`, s.word, s.matches(""), s.order)
	s.awaitPart("hits", s.list(fmt.Sprint(names, " LIMIT 5 OFFSET ", 5*s.page)))
	s.awaitPart("infinite", s.list(fmt.Sprint(names, " LIMIT ", 5*s.page+5)))
	s.awaitPart("total", s.list("SELECT count(*)::text"+s.matches("")))
	s.awaitPart("pages", s.list("SELECT 'Last Page, Page ' || ceil(count(*) / 5.0)"+s.matches("")))
	s.awaitPart("brands", s.counts("brand", "brand", "true", s.amongBrands("value")))
	s.awaitPart("tags", s.counts("unnest(tags)", "", "true", "false"))
	s.awaitPart("colors", s.counts("color", "color", "true", "false"))
	s.awaitPart("range", s.list("SELECT unnest(ARRAY[floor(min(price)), ceil(max(price))])::text"+s.matches("price")))
	var tree []string
	for depth, column := range []string{"room", "kind", "size"}[:min(len(s.path)+1, 3)] {
		tree = append(tree, s.counts("CASE WHEN "+inCategory(s.path[:depth])+" THEN "+column+" END", "category", "true", "false")...)
	}
	s.awaitPart("tree", tree)
	s.miss("Secret")
	if s.read(`document.querySelector(".injected") === null`) != true {
		s.Fatal("text was interpreted as markup")
	}
}

// widgetParts is a script with the texts of each part of the page. A highlighted word is in brackets.
const widgetParts = `(() => {
	const all = (selector, text) => [...document.querySelectorAll(selector)].map(text);
	const name = (e) => [...e.children].map((part) => part.matches("mark") ? "[" + part.textContent + "]" : part.textContent).join("");
	const item = (e) => e.previousSibling.textContent + "=" + e.textContent;
	return {
		hits: all(".ais-Hits .ais-Highlight", name), infinite: all(".ais-InfiniteHits .ais-Highlight", name),
		total: all(".ais-Stats-text", (e) => e.textContent), pages: all(".ais-Pagination-item--lastPage > *", (e) => e.ariaLabel),
		brands: all("#brands .ais-RefinementList-count", item), tags: all("#tags .ais-RefinementList-count", item),
		colors: all(".ais-Menu-count", item), tree: all(".ais-HierarchicalMenu-count", item),
		range: all(".ais-RangeInput-input", (e) => e.placeholder),
	};
})()`

// awaitPart waits until a part of the page has these texts. InstantSearch itself orders the items of lists.
func (s *shopper) awaitPart(part string, want []string) {
	s.Helper()
	devstack.Eventually(s, patience, func() error {
		var got []string
		shown, err := s.browser.evaluate(widgetParts + "." + part)
		if err != nil {
			return err
		}
		for _, text := range shown.([]any) {
			got = append(got, fmt.Sprint(text))
		}
		if part != "hits" && part != "infinite" && part != "range" {
			slices.Sort(got)
			slices.Sort(want)
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("with %v, %s shows %q, want %q; the console has %.900q", s.where, part, got, want, s.browser.console)
		}
		return nil
	})
}
