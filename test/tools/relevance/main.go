// Command relevance measures how well each engine ranks the documents of a judged data set or of a catalogue.
//
// # Judged data sets
//
//	make relevance DATA=folder
//	make relevance DATA=folder FLAGS='-dev -engines postgres -words'
//
// It starts the services and a daemon, loads the documents, and prints nDCG@10 for each kind of search. It also prints
// the number of empty answers, and the share of the first ten hits that two engines have in common.
//
// The folder is not part of the repository. It has these files:
//
//	documents.csv.gz    a header, then id (a number), title and abstract
//	held.tsv, dev.tsv   judged queries; tune with dev.tsv, and report held.tsv
//	ndcg.py             sends the queries of a file to a daemon and scores the answers
//
// The script takes the file, --api URL, --view NAME, --key PARAMETER, --param NAME=VALUE, --or and --typos. It sends
// one search for each query, always in the same order, and prints a line that begins with "nDCG@10 " and the score.
//
// Searches by meaning use the model of package devstack, which needs micromamba and Python. The model takes about
// 20 minutes for 5,000 abstracts. Their vectors stay in devstack's cache, so later runs do not compute them again.
//
// # Catalogues
//
//	make relevance DATA=folder FLAGS='-engines postgres,meilisearch -queries 100 -details ranks.tsv'
//
// The folder of a catalogue has one file, products.csv.gz, with the header id,name,brand,category,description,sold.
// The first and the last column are integers. The command generates queries from the names, and prints the mean
// reciprocal rank of each engine beside that of Meilisearch, which needs micromamba.
// test/bench/README.md describes the method.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// The files of a data set.
const (
	documentsFile = "documents.csv.gz"
	scriptFile    = "ndcg.py"
	productsFile  = "products.csv.gz"
)

const (
	postgres      = "postgres"
	elasticsearch = "elasticsearch"
	meilisearch   = "meilisearch" // only for a catalogue
)

// engines are the names for -engines. The last three are releases of package devstack.
var engines = []string{postgres, elasticsearch, "opensearch-3", "elasticsearch-9", "opensearch-2"}

// options are the flags.
type options struct {
	data    string
	queries string // name of the file
	engines []string
	words   bool   // no search by meaning
	daemon  string // a file; "": it is built

	catalog bool   // the folder has a catalogue, to which the following fields apply
	count   int    // queries of each kind
	details string // a file; "": none
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	if err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(os.Stderr, "relevance:", err)
		os.Exit(1) //nolint:forbidigo // the only place that exits
	}
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	o, err := parseOptions(args, stderr)
	if err != nil {
		return err
	}
	return measure(ctx, o, stdout, stderr)
}

// parseOptions reads the flags. The error lists all wrong values.
func parseOptions(args []string, stderr io.Writer) (options, error) {
	o := options{queries: "held.tsv"}
	f := flag.NewFlagSet("relevance", flag.ContinueOnError)
	f.SetOutput(stderr)
	f.StringVar(&o.data, "data", "", "folder of the data set")
	dev := f.Bool("dev", false, "use the queries of dev.tsv instead of held.tsv")
	names := f.String("engines", "", "engines, separated by commas: "+strings.Join(engines, ", ")+", "+meilisearch+
		"\ndefault: the first two, with opensearch-3 for a judged data set, or meilisearch for a catalogue")
	f.BoolVar(&o.words, "words", false, "leave out the searches by meaning, which need a model")
	f.StringVar(&o.daemon, "daemon", "", "binary of the daemon; default: it is built")
	f.IntVar(&o.count, "queries", 500, "catalogue: queries of each kind")
	f.StringVar(&o.details, "details", "", "catalogue: write each query with its ranks to this `file`")
	if err := f.Parse(args); err != nil {
		return o, err
	}
	if *dev {
		o.queries = "dev.tsv"
	}
	_, err := os.Stat(filepath.Join(o.data, productsFile))
	o.catalog = err == nil
	o.words = o.words || o.catalog
	o.engines = engines[:3]
	measured, foreign := "a folder without "+productsFile, []string{"queries", "details"} // the flags of the other measurement
	if o.catalog {
		o.engines = []string{postgres, elasticsearch, meilisearch}
		measured, foreign = "a catalogue", []string{"dev", "words"}
	}
	if *names != "" {
		o.engines = strings.Split(*names, ",")
	}
	err = o.validate(f.Args())
	f.Visit(func(given *flag.Flag) {
		if slices.Contains(foreign, given.Name) {
			err = errors.Join(err, fmt.Errorf("-%s does not apply to %s", given.Name, measured))
		}
	})
	return o, err
}

func (o options) validate(rest []string) error {
	var errs []error
	if len(rest) > 0 {
		errs = append(errs, fmt.Errorf("unexpected arguments: %s", strings.Join(rest, " ")))
	}
	if o.count < 1 {
		errs = append(errs, errors.New("-queries must be positive"))
	}
	for i, name := range o.engines {
		switch {
		case name == meilisearch && !o.catalog:
			errs = append(errs, errors.New("-engines: meilisearch applies only to a catalogue"))
		case name != meilisearch && !slices.Contains(engines, name):
			errs = append(errs, fmt.Errorf("-engines: there is no engine %q; there are %s", name, strings.Join(engines, ", ")))
		case slices.Contains(o.engines[:i], name):
			errs = append(errs, fmt.Errorf("-engines: %s is named twice", name))
		case name == "opensearch-2" && !o.words:
			errs = append(errs, errors.New("-engines: this build of opensearch-2 cannot search by meaning; add -words"))
		}
	}
	if o.data == "" {
		return errors.Join(append(errs, errors.New("name the folder of the data set: make relevance DATA=folder"))...)
	}
	if o.catalog {
		return errors.Join(errs...)
	}
	for _, name := range []string{documentsFile, o.queries, scriptFile} {
		if _, err := os.Stat(filepath.Join(o.data, name)); err != nil {
			errs = append(errs, fmt.Errorf("-data: %w; `go doc ./test/tools/relevance` describes the folder", err))
		}
	}
	return errors.Join(errs...)
}
