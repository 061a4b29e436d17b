package browsertest

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestPreparation watches a deployment from `apply --prepare` to its switch.
func TestPreparation(t *testing.T) {
	testplan.Subject(t, "tools/console")
	program := findChromium(t)
	const note, memo = "view: note\nfrom: notes\nsearch: {}\nfields: ", "view: memo\nfrom: notes\nsearch: {}\nfields: "
	d := deployWith(t, shop.Size{Customers: 3, Products: 3, Orders: 3}, "", "CREATE TABLE notes (id int PRIMARY KEY, stars int); INSERT INTO notes VALUES (1, 0)",
		map[string]string{"note": note + "[id]", "memo": memo + "[id]"})
	u := &user{t, d, startChromium(t, program)}
	defer u.finish()
	u.resize(1280, 800)
	u.signIn()
	u.miss("Prepared deployment")

	for name, text := range map[string]string{"note": note + "[id, title]", "memo": memo + "{share: {cel: 1 / row.stars}}"} {
		must(t, os.WriteFile(filepath.Join(d.dir, "views", name+".yaml"), []byte(text), 0o644))
	}
	if status, answer := d.send(t, http.MethodPost, "/v1/apply?prepare=true", nil); status != http.StatusAccepted {
		t.Fatal(status, answer)
	}
	u.see(".preparation", "lanternist apply --wait", "waiting", `column "title" is not in public.notes`, "failed")
	u.see(".problem", "memo cannot be prepared", "division by zero")
	u.seeCount("Pipeline", "1 problem")
	u.inspect("preparation")

	d.db.Exec("ALTER TABLE notes ADD title text; UPDATE notes SET stars = 1")
	u.await(`[...document.querySelectorAll(".preparation .badge")].map((e) => e.textContent).join() === "prepared,prepared"`)
	u.await(`!document.querySelector(".job")`)
	u.open("views/note", "Views")
	u.see(".preparation", "follows changes")
	u.see("td", "waits for its switch")
	u.inspect("prepared-view")
	u.open("views/order_summary", "Views")
	u.await(`!document.querySelector(".preparation")`)

	u.open("designer/note", "Designer")
	u.fill("YAML", note+"[id, title]")
	u.see(".preview", "title")
	u.activate("Save and apply")
	u.see("dialog h2", "Replace note?")
	u.activate("Replace")
	u.see("dialog", "This switches readers to the prepared deployment", "view memo (prepared)")
	u.confirm("Apply other changes too?", "Apply all")
	u.awaitAnswer("/v1/views/memo/1", `{"share":1}`)
	u.open("", "Pipeline")
	u.await(`!document.querySelector(".preparation")`)
}
