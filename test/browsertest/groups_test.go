package browsertest

// searchGroups draws bars whose labels have markup, and lines with a period.
func searchGroups(u *user) {
	const painted = `[...document.querySelectorAll(".chart.groups canvas")].some((c) =>
		c.getContext("2d").getImageData(c.width / 4, 0, c.width / 2, c.height / 2).data.filter((v, i) => i % 4 === 3 && v === 255).length > 200)`
	u.open("search/showroom", "Search")
	u.fill("Group by", "maker")
	u.fill("Order of groups", "-sum(price)")
	u.press("Enter")
	u.see("h2", "3 groups")
	u.see("tbody tr:first-child", `Nordic, "Ltd"`, "1500")
	u.await(`[...document.querySelectorAll(".bar")].map((bar) => parseInt(bar.style.width)).join() === "100,90,49"`)
	u.inspect("search-bars")

	u.open("search/showroom?group_by=description", "Search")
	u.see("h2", "5 groups")
	u.await(`!document.querySelector(".injected")`)

	u.open("search/articles?group_by=tags,month(published)", "Search")
	u.await(`!!document.querySelector('[aria-label="Lines: count"]') && document.querySelectorAll(".legend li").length === 4 && ` + painted)
	u.inspect("search-lines")

	u.open("search/order_summary?group_by=ship_to.street", "Search")
	u.await(`!!document.querySelector("td:first-child .masked") && !document.querySelector(".chart, .bar")`)
}
