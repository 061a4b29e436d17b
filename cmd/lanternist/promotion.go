package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/projectors"
)

// notPromoted returns the error of a command whose generations were refused. failures has one line for each failure of
// the command; those that are no refusals are kept.
func notPromoted(refusals []*projectors.MissingError, failures string) error {
	text := "readers would lose documents\n"
	for _, r := range refusals {
		text += refusalText(r)
		failures = strings.ReplaceAll(failures, r.Error(), refusalMark)
	}
	for line := range strings.Lines(failures) {
		if !strings.Contains(line, refusalMark) {
			text += line
		}
	}
	return &exitError{exitDifferent, errors.New(strings.TrimSuffix(text, "\n"))}
}

// refusalMark stands for the text of a refusal, which may have several lines.
const refusalMark = "\x00"

// refusalText describes a generation that was not promoted.
func refusalText(r *projectors.MissingError) string {
	return fmt.Sprintf("%s: generation %d was not promoted: it lacks %s of the present documents\n  the first: %s\n  %s\n",
		r.Projector, r.Generation, output.Thousands(r.Missing), output.EscapeLine(r.Reason), r.Hint)
}

// lettersText describes the dead letters of a projector. reason is that of the first one, and may be empty.
func lettersText(projector string, letters int64, reason string) string {
	text := fmt.Sprintf("%s: %s; see: lanternist deadletters list --projector %s\n", projector, output.Count(letters, "dead letter", "dead letters"), projector)
	if reason != "" {
		text += "  the first: " + output.EscapeLine(reason) + "\n"
	}
	return text
}

// retryPrintEvery is the least time between two errors that are printed for one subject.
const retryPrintEvery = 10 * time.Second

// retryPrinter prints the errors after which the daemon repeats its work. They replace the progress, whose estimate
// means nothing meanwhile.
type retryPrinter struct {
	w       io.Writer
	bar     *output.Progress
	printed map[string]printedRetry // by subject
}

type printedRetry struct {
	reason string
	at     time.Time
}

// print prints the new ones of the errors, which are given by subject. It reports whether there is any error.
func (p *retryPrinter) print(reasons map[string]string) (retrying bool) {
	if p.printed == nil {
		p.printed = map[string]printedRetry{}
	}
	for _, subject := range slices.Sorted(maps.Keys(reasons)) {
		reason, last := reasons[subject], p.printed[subject]
		retrying = retrying || reason != ""
		if reason == "" || reason == last.reason || time.Since(last.at) < retryPrintEvery {
			continue
		}
		p.bar.Finish()
		fmt.Fprintf(p.w, "%s: retrying: %s\n", subject, output.EscapeLine(reason))
		p.printed[subject] = printedRetry{reason, time.Now()}
	}
	return retrying
}
