package browsertest

import (
	"fmt"
	"strings"
)

// seeProducts waits until the page counts the products that meet a condition.
func (s *shopper) seeProducts(condition string) {
	s.Helper()
	want := s.list("SELECT CASE count(*) WHEN 0 THEN 'No' ELSE count(*)::text END || ' result' FROM products WHERE " + condition)[0]
	s.await(fmt.Sprintf(`document.querySelector(".ais-Stats")?.checkVisibility() && document.querySelector(".ais-Stats").textContent.startsWith(%q)`, want))
}

// useSearchExample uses examples/instantsearch with the keyboard alone.
func useSearchExample(s *shopper) {
	if !strings.Contains(readText(s.T, "../../docs/guides/instantsearch.md"), readText(s.T, "../../examples/instantsearch/search.tsx")) {
		s.Error("the guide does not show the current search.tsx")
	}
	s.seeProducts("true")
	s.inspect("search-example")
	s.fill("Search", "miror")
	s.see(".ais-Hits mark", "Mirror")
	s.see(".note", "Showing results for “mirror”")
	s.seeProducts("name LIKE 'Mirror%'")
	s.await(`location.search.includes("miror")`)
	s.fill("Search", "mirror zebra")
	s.see(".note", "No product has all words")
	s.await(`location.search.includes("zebra")`)
	s.read("history.back()")
	s.await(`document.querySelector("header input").value === "miror"`)

	for _, word := range []string{"a ", "a1-b2 ", "é’s ", "灯台", "½ 5kg 🙂 "} {
		s.fill("Search", "x "+strings.Repeat(word, 300))
		s.see(".note", "Only the beginning of the text")
		s.fill("Search", "")
		s.seeProducts("true")
	}

	s.fill("Lowest price", "0")
	s.fill("Highest price", "49.90")
	s.press("Enter")
	s.seeProducts("price <= 49.90")
	s.await(`document.activeElement.value === "49.9"`)
	s.activate("Clear filters")
	s.await(`document.querySelector("[name=to]").value === ""`)
	s.seeProducts("true")

	release := s.refuse("/search")
	defer release()
	s.fill("Search", "lamp")
	s.see("[role=alert]", "The search has failed")
	s.await(`!document.querySelector(".ais-Hits").checkVisibility()`)
	s.reload()
	s.see("[role=alert]", "The search has failed")
	s.await(`!document.querySelector(".ais-Stats").checkVisibility()`)
	release()
	s.activate("Try again")
	s.await(`!document.querySelector("[role=alert]") && document.querySelector(".ais-Stats").checkVisibility()`)
	s.allowFailedRequests("status of 502")
}

// openWrongURLs opens addresses of the example that a visitor has changed.
func openWrongURLs(s *shopper) {
	s.seeProducts("true")
	site := s.read("location.origin").(string)
	open := func(query string) {
		s.read("window.stale = true")
		s.call("Page.navigate", object{"url": site + "/?" + query})
		s.await("!window.stale")
	}
	for _, wrong := range []string{"[page]=600", "[page]=-1", "[page]=abc", "[range][price][0]=1", "[range][price]=abc:def", "[query][a]=b"} {
		open("product_page" + wrong)
		s.seeProducts("true")
	}
	open("product_page[query]=qqqq&product_page[menu][category.parent.name]=Home&product_page[refinementList][tags][0]=sale" +
		"&product_page[refinementList][tags][1]=%5C-80C")
	s.seeProducts("false")
	s.see(".ais-Menu-item--selected", "Home0")
	s.see(".ais-RefinementList-item--selected", "sale0", "-80C0")
	s.see("summary", "Filters (3)")
}

// clearAutocomplete searches and clears. Each time, both widgets send a search at once.
func clearAutocomplete(s *shopper) {
	s.seeProducts("true")
	s.write("input", "mirror")
	s.press("Enter")
	s.seeProducts("name LIKE 'Mirror%'")
	s.click("button[type=reset]", "")
	s.seeProducts("true")
}
