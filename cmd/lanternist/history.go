package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/docpath"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/projectors/asof"
)

type historyCmd struct {
	configFlag
	View  string `arg:"" help:"The view."`
	ID    string `arg:"" help:"The document's id."`
	From  string `help:"Only changes after this moment: a time (2026-01-31T12:00:00Z) or a position (0/16B3748). Default: as far back as is known." placeholder:"TIME|LSN"`
	To    string `help:"Only changes up to this moment. Default: now." placeholder:"TIME|LSN"`
	Limit int    `help:"How many changes to print, beginning with the newest." default:"20"`
	JSON  bool   `help:"Print as JSON, with the whole document after each change."`
}

type diffCmd struct {
	configFlag
	View string `arg:"" help:"The view."`
	ID   string `arg:"" help:"The document's id."`
	From string `help:"The first moment: a time (2026-01-31T12:00:00Z) or a position (0/16B3748)." required:"" placeholder:"TIME|LSN"`
	To   string `help:"The second moment. Default: now." placeholder:"TIME|LSN"`
	JSON bool   `help:"Print as JSON, with both documents."`
}

// Run prints what changed a document.
func (c *historyCmd) Run(a *app) error {
	if c.Limit < 1 {
		return badInput(fmt.Errorf("--limit %d: want at least 1", c.Limit))
	}
	query, err := momentQuery(map[string]string{"from": c.From, "to": c.To})
	if err != nil {
		return err
	}
	query.Set("documents", strconv.FormatBool(c.JSON))
	all := wire.DocumentHistory{Changes: []wire.DocumentChange{}}
	for len(all.Changes) < c.Limit {
		query.Set("limit", strconv.Itoa(min(c.Limit-len(all.Changes), 100)))
		var page wire.DocumentHistory
		if err := c.askPast(a.ctx, c.View, c.ID, "history", query, &page); err != nil {
			return err
		}
		page.Changes = append(all.Changes, page.Changes...)
		if all = page; all.Cursor == "" {
			break
		}
		query.Set("cursor", all.Cursor)
	}
	if c.JSON {
		return output.JSON(a.stdout, all)
	}
	c.print(a.stdout, &all)
	return nil
}

func (c *historyCmd) print(w io.Writer, h *wire.DocumentHistory) {
	for _, change := range h.Changes {
		cause := fmt.Sprintf(" by %s  (transaction %d, ", strings.Join(change.Events, ", "), change.XID)
		if change.Events == nil { // a key with claims gets neither
			cause = "  ("
		}
		fmt.Fprint(w, output.Escapef("%s  %s%s%s)\n", change.Time.Format(time.RFC3339Nano), change.Change, cause, change.Position))
		if change.CorrelationID != "" || change.Metadata != nil {
			fmt.Fprint(w, output.Escapef("    said of itself: %s\n", strings.TrimSpace(strings.Join([]string{change.CorrelationID, string(change.Metadata)}, " "))))
		}
		if change.Error != "" {
			fmt.Fprint(w, output.Escapef("    no document: %s\n", change.Error))
		}
		printFields(w, change.Fields, change.More)
	}
	switch {
	case h.Cursor != "":
		fmt.Fprintf(w, "\nthere may be older changes; see: lanternist history %s %s --limit %d\n", c.View, c.ID, 5*c.Limit)
	case h.End != "" && len(h.Changes) == 0:
		fmt.Fprint(w, output.Escapef("No change of this document was found. %s\n", cmp.Or(h.EndSummary, h.End)))
	case h.End != "":
		fmt.Fprint(w, output.Escapef("\n%s\n", cmp.Or(h.EndSummary, h.End)))
	case len(h.Changes) == 0:
		fmt.Fprintln(w, "it has not changed")
	}
}

// Run prints what differs.
func (c *diffCmd) Run(a *app) error {
	query, err := momentQuery(map[string]string{"from": c.From, "to": c.To})
	if err != nil {
		return err
	}
	var diff wire.DocumentDiff
	if err := c.askPast(a.ctx, c.View, c.ID, "diff", query, &diff); err != nil {
		return err
	}
	if c.JSON {
		return output.JSON(a.stdout, diff)
	}
	was, is := string(diff.Was) != "null", string(diff.Is) != "null"
	switch {
	case !was && !is:
		fmt.Fprintln(a.stdout, "there was no document, and there is none")
	case !was:
		fmt.Fprintln(a.stdout, "there was no document")
	case !is:
		fmt.Fprintln(a.stdout, "there is no document any more")
	case len(diff.Fields) == 0:
		fmt.Fprintln(a.stdout, "nothing differs")
	}
	printFields(a.stdout, diff.Fields, diff.More)
	return nil
}

// momentQuery returns moments as parameters of the API, or an error if one is invalid.
func momentQuery(moments map[string]string) (url.Values, error) {
	query := url.Values{}
	var errs []error
	for name, text := range moments {
		if text == "" {
			continue
		}
		if _, err := asof.ParseMoment(text); err != nil {
			errs = append(errs, fmt.Errorf("--%s: %w", name, err))
		}
		query.Set(name, text)
	}
	if len(errs) > 0 {
		return nil, badInput(errors.Join(errs...))
	}
	return query, nil
}

// askPast asks the running daemon about the past of a document.
func (f configFlag) askPast(ctx context.Context, view, id, what string, query url.Values, answer any) error {
	_, client, err := f.connect()
	if err != nil {
		return err
	}
	err = client.Get(ctx, docpath.Of(view, id, query)+"/"+what, query, answer)
	if errors.Is(err, remote.ErrNoDaemon) {
		return fmt.Errorf("%w; the history of documents is read by the daemon; start it: lanternist run", err)
	}
	return remote.Refusal(err, http.StatusConflict)
}

// printFields prints one changed field per line: was → is.
func printFields(w io.Writer, fields []wire.FieldChange, more bool) {
	widest := 0
	for _, f := range fields {
		widest = max(widest, min(utf8.RuneCountInString(f.Path), 40))
	}
	for _, f := range fields {
		fmt.Fprint(w, output.Escapef("    %-*s  %s → %s\n", widest, f.Path, shownValue(f.Was), shownValue(f.Is)))
	}
	if more {
		fmt.Fprintln(w, "    … and more; see them with --json")
	}
}

// shownValueMax is how many characters of a value a line shows.
const shownValueMax = 100

func shownValue(v json.RawMessage) string {
	if v == nil {
		return "(none)"
	}
	text := []rune(string(v))
	if len(text) > shownValueMax {
		return string(text[:shownValueMax]) + "…"
	}
	return string(text)
}
