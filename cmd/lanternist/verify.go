package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/projectors/verify"
)

type verifyCmd struct {
	configFlag
	View    string `arg:"" help:"The view."`
	Sample  int    `xor:"how" help:"Check this many rows of the root table, chosen at random." placeholder:"N"`
	Full    bool   `xor:"how" help:"Check all rows, and find documents that should not exist (the default)."`
	Seed    uint64 `help:"Number that determines the sample." placeholder:"N"`
	Repair  bool   `help:"Correct or delete the wrong documents."`
	Against string `enum:"mirror,source" default:"mirror" help:"Compare with documents made from the mirror, or from a copy of the source's tables: mirror, source."`
	Query   string `help:"Compare with the rows of the SELECT in this file. Its columns are the fields, and the key or _id." placeholder:"FILE"`
	Rate    int    `help:"Check at most this many documents per second. By default only --query has a limit, of 5,000." placeholder:"N"`
	JSON    bool   `help:"Print the outcome as JSON."`
}

// verifyAnswer is the API's status of a comparison.
type verifyAnswer wire.VerifyBody

// Run makes the running daemon compare documents. Only the daemon knows the positions of its projectors, and only it
// may write their documents.
func (c *verifyCmd) Run(a *app) error {
	if c.Sample < 0 || c.Rate < 0 {
		return badInput(errors.New("--sample and --rate cannot be negative"))
	}
	compare := c.ask
	if c.Query != "" {
		compare = c.compareWithQuery
	}
	bar := a.newProgress("verify "+c.View, "documents")
	answer, err := compare(a.ctx, bar)
	bar.Finish()
	if errors.Is(err, remote.ErrNoDaemon) {
		return fmt.Errorf("%w; documents are compared by the daemon that writes them: lanternist run", err)
	}
	if err != nil {
		return err
	}
	return c.print(a, answer)
}

// ask starts a comparison and follows it. If this command ends early, it cancels the comparison.
func (c *verifyCmd) ask(ctx context.Context, bar *output.Progress) (*verifyAnswer, error) {
	_, client, err := c.connect()
	if err != nil {
		return nil, err
	}
	path := "/v1/views/" + url.PathEscape(c.View) + "/verify"
	query := url.Values{"against": {c.Against}, "repair": {strconv.FormatBool(c.Repair)}}
	for name, n := range map[string]uint64{"sample": uint64(c.Sample), "rate": uint64(c.Rate), "seed": c.Seed} {
		if n > 0 {
			query.Set(name, strconv.FormatUint(n, 10))
		}
	}
	var answer verifyAnswer
	if err := client.Do(ctx, http.MethodPost, path, query, &answer); err != nil {
		return nil, err
	}
	for {
		bar.Set(answer.Progress.Done, answer.Progress.Total)
		if answer.State != "running" {
			return &answer, nil
		}
		if err := backoff.Sleep(ctx, pollEvery); err != nil {
			return nil, errors.Join(err, c.cancel(client, path))
		}
		answer = verifyAnswer{}
		if err := client.Get(ctx, path, nil, &answer); err != nil {
			return nil, err
		}
	}
}

// cancel ends the comparison that this command has started.
func (c *verifyCmd) cancel(client *remote.Client, path string) error {
	ctx, cancel := context.WithTimeout(context.Background(), remote.ClientTimeout)
	defer cancel()
	return client.Do(ctx, http.MethodDelete, path, nil, nil)
}

func (c *verifyCmd) print(a *app, answer *verifyAnswer) error {
	if c.JSON {
		if err := output.JSON(a.stdout, answer); err != nil {
			return err
		}
	}
	if answer.Error != "" || answer.Result == nil {
		return errors.New(answer.Error)
	}
	if !c.JSON {
		c.printResult(a.stdout, answer)
	}
	if !answer.Result.Equal() || slices.ContainsFunc(answer.Result.Sinks, func(s verify.SinkResult) bool { return s.Uncomposable > 0 }) {
		return &exitError{code: exitDifferent}
	}
	return nil
}

func (c *verifyCmd) printResult(w io.Writer, answer *verifyAnswer) {
	printIndexes(w, answer.Result.Indexes)
	if !answer.Result.Compared() {
		fmt.Fprintln(w, "no documents were compared, because they are composed through a wrong index")
		return
	}
	printColumns(w, answer.Result)
	took := output.Duration(answer.Finished.Sub(answer.Started))
	for _, s := range answer.Result.Sinks {
		fmt.Fprintf(w, "%s: %s compared with the %s in %s: ", s.Sink, output.Count(s.Compared-s.WithoutDocument, "document", "documents"), answer.Result.Against, took)
		switch wrong := s.Missing + s.Extra + s.Different; {
		case wrong == 0 && len(answer.Result.FieldsWithoutColumn)+len(answer.Result.ColumnsWithoutField) > 0:
			fmt.Fprint(w, "the other fields are right")
		case wrong == 0 && len(s.UnsettledIDs) > 0:
			fmt.Fprint(w, "no difference was found, but not all could be compared, so try again under fewer writes")
		case wrong == 0 && s.Uncomposable == 0:
			fmt.Fprint(w, "all are right")
		case wrong == 0:
			fmt.Fprint(w, "these are right")
		default:
			fmt.Fprintf(w, "%s missing, %s extra, %s different", output.Thousands(s.Missing), output.Thousands(s.Extra), output.Thousands(s.Different))
			if c.Repair {
				fmt.Fprintf(w, "; %s repaired", output.Thousands(s.Repaired))
			}
		}
		for _, more := range []struct {
			n    int64
			what string
		}{
			{s.Unsettled, "changed each time they were looked at"}, {s.Expired, "expired"},
			{s.Uncomposable, "more cannot be composed"}, {s.Unconfirmed, "more differed, and were not compared again"},
		} {
			if more.n > 0 {
				fmt.Fprintf(w, "; %s %s", output.Thousands(more.n), more.what)
			}
		}
		fmt.Fprintln(w)
		for _, d := range s.Differences {
			printDifference(w, d)
		}
		if hidden := s.Missing + s.Extra + s.Different - int64(len(s.Differences)); hidden > 0 {
			fmt.Fprintf(w, "  and %s more\n", output.Thousands(hidden))
		}
		for _, id := range s.UnsettledIDs {
			fmt.Fprint(w, output.Escapef("  %s: unsettled\n", id))
		}
		if c.Repair && answer.Result.Against == verify.AgainstSource && s.Missing+s.Extra+s.Different > s.Repaired+s.DeadLetters {
			fmt.Fprintln(w, "  the mirror is probably wrong, and --repair writes from it; stop the daemon, remove mirror.dir, and start the daemon again")
		}
		if s.DeadLetters > 0 {
			fmt.Fprint(w, lettersText(answer.View+"."+s.Sink, s.DeadLetters, s.Reason))
		} else if s.Reason != "" {
			fmt.Fprintf(w, "  the first: %s\n", output.EscapeLine(s.Reason))
		}
	}
	if answer.Result.Seed != 0 {
		fmt.Fprintf(w, "this sample again: --sample %d --seed %d\n", c.Sample, answer.Result.Seed)
	}
}

func printIndexes(w io.Writer, wrong []verify.WrongIndex) {
	for _, ix := range wrong {
		what, next := "the index", "run the command again with --repair"
		if ix.Summary {
			what = "a summary"
		}
		if ix.Repaired {
			next = "repaired; verify the other views of this table, too"
		}
		fmt.Fprint(w, output.Escapef("mirror: %s of %s (%s) differs from the rows; %s\n", what, ix.Table, strings.Join(ix.Columns, ", "), next))
	}
}

func printDifference(w io.Writer, d verify.Difference) {
	words := []string{string(d.Kind)}
	if d.Note != "" {
		words = append(words, d.Note)
	}
	if d.Repaired {
		words = append(words, "repaired")
	}
	fmt.Fprint(w, output.Escapef("  %s: %s\n", d.ID, strings.Join(words, ", ")))
	for _, f := range d.Fields {
		fmt.Fprint(w, output.Escapef("    %s: got %s, want %s\n", cmp.Or(f.Path, "(document)"), valueOf(f.Got), valueOf(f.Want)))
	}
}

// valueMax is the largest number of bytes of a value that are printed.
const valueMax = 200

func valueOf(text []byte) string {
	switch {
	case text == nil:
		return "nothing"
	case len(text) > valueMax:
		return strings.ToValidUTF8(string(text[:valueMax]), "") + "…"
	}
	return string(text)
}
