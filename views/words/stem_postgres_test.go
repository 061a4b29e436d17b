package words_test

import (
	"bufio"
	"compress/gzip"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views/words"
)

// vocabularies is the folder of Debian's package snowball-data.
const vocabularies = "/usr/share/snowball/data"

// vocabulary returns about n real words of a language. It takes runs of neighbours, which are often forms of one word.
func vocabulary(t *testing.T, language string, n int) (words []string) {
	const run, bytesMax = 50, 2 << 20
	path := filepath.Join(vocabularies, language, "voc.txt")
	if language == "arabic" {
		path += ".gz"
	}
	file, err := os.Open(path)
	if err != nil {
		devstack.Missing(t, "snowball-data", err)
	}
	defer file.Close()
	var text io.Reader = file
	if strings.HasSuffix(path, ".gz") {
		if text, err = gzip.NewReader(file); err != nil {
			t.Fatal(err)
		}
	}
	var all []string
	lines := bufio.NewScanner(text)
	for size := 0; size < bytesMax && lines.Scan(); size += len(lines.Bytes()) {
		all = append(all, lines.Text())
	}
	if err := lines.Err(); err != nil {
		t.Fatal(err)
	}
	slices.Sort(all)
	for at := 0; at+run <= len(all); at += run * max(1, len(all)/n) {
		words = append(words, all[at:at+run]...)
	}
	return words
}

// forms has the terms of a word, and of its spelling.
type forms struct {
	word       string
	all, plain []string
}

func formsOf(a words.Analyzer, group []string) (list []forms) {
	for _, text := range group {
		words := slices.Collect(a.Words(text))
		if len(words) != 1 {
			continue
		}
		f := forms{word: text, all: []string{words[0].Term}, plain: a.Terms(words[0].Spelling)}
		for _, same := range a.Variants(words[0].Spelling).Same {
			f.plain = append(f.plain, same.Term)
		}
		for _, same := range a.Variants(text).Same {
			f.all = append(f.all, same.Term)
		}
		list = append(list, f)
	}
	return list
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(term string) bool { return slices.Contains(b, term) })
}

// agreement returns the mean percentage of its group that a word finds, as it is written and without its accents.
func agreement(t *testing.T, settings *words.Settings, groups [][]string) (written, plain float64, missed []string) {
	words := 0.0
	for _, group := range groups {
		list := formsOf(settings.Analyzer(), group)
		if len(list) < 2 {
			continue
		}
		share := 100 / float64(len(list)-1)
		for i, typed := range list {
			if words++; !overlap(typed.plain, typed.all) {
				t.Errorf("%q is not found without its accents", typed.word)
			}
			for _, stored := range slices.Concat(list[:i], list[i+1:]) {
				if overlap(typed.all, stored.all) {
					written += share
				} else if len(missed) < 10 && i == 0 {
					missed = append(missed, typed.word+"/"+stored.word)
				}
				if overlap(typed.plain, stored.all) {
					plain += share
				}
			}
		}
	}
	if words < 100 {
		t.Fatalf("only %.0f words have other forms", words)
	}
	return written / words, plain / words, missed
}

// Words to which Postgres gives one stem find each other. -v prints the figures.
func TestStemsAgreeWithPostgres(t *testing.T) {
	conn := devstack.Postgres(t, devstack.Version("14")).Conn(t.Context()) // releases differ in their stemmers
	for _, language := range words.Languages() {
		t.Run(language, func(t *testing.T) {
			rows, _ := conn.Query(t.Context(), `SELECT array_agg(word) FROM unnest($2::text[]) word, unnest(ts_lexize($1::text::regdictionary, word)) stem
				GROUP BY stem HAVING count(*) > 1`, language+"_stem", vocabulary(t, language, testplan.Size(2000, 100_000)))
			groups, err := pgx.CollectRows(rows, pgx.RowTo[[]string])
			if err != nil {
				t.Fatal(err)
			}
			settings := &words.Settings{Format: words.Format, Language: language}
			written, plain, missed := agreement(t, settings, groups)
			t.Logf("%s: as written %.1f%%, without accents %.1f%%", language, written, plain)
			if written < 99.9 || plain < 85 {
				t.Errorf("words miss too many of their forms, such as %s", missed)
			}
		})
	}
}
