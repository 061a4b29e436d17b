package postgres

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/views/query"
)

const (
	slowSearch   = 100 * time.Millisecond
	hintTimeout  = 500 * time.Millisecond // of the estimates for one search
	hintPause    = time.Second            // between two estimates for a view, unless the caller gets the hint
	hintLifetime = 24 * time.Hour
	hintsMax     = 256 // of the process
	viewHintsMax = 3
	// declaredIndexesMax is the limit of package views.
	declaredIndexesMax = 8
)

// hintKey identifies a definition in a database. So its hints end when the view gets other indexes.
type hintKey struct{ url, schema, hash string }

type hint struct {
	key  hintKey
	text string
	at   time.Time
}

// recentHints belongs to the process, because a node of a cluster reads and writes a view with different clients.
var recentHints struct {
	sync.Mutex
	list []hint // the newest first
}

func (s *Store) hintKey() hintKey { return hintKey{s.client.cfg.URL, s.client.cfg.Schema, s.hash} }

// adviseIndex gives the hint for a slow search to its caller and to Warnings, if an index is missing.
func (s *Store) adviseIndex(ctx context.Context, r *record, q *request) {
	wanted := query.HintOf(ctx)
	if last := s.advised.Load(); wanted == nil && (last != nil && time.Since(*last) < hintPause || !s.advised.CompareAndSwap(last, new(time.Now()))) {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), hintTimeout)
	defer cancel()
	var text string
	paths, err := q.missingIndex(ctx, s.client, r, s.section.Indexes)
	if paths != nil {
		text, err = s.hintText(paths)
	}
	if err != nil {
		s.client.log.Debug("slow search not examined", "view", s.view, "sqlstate", code(err)) // the message may quote a value
	}
	if err != nil || paths == nil {
		return
	}
	if wanted != nil {
		wanted.Store(&text)
	}
	if rememberHint(hint{s.hintKey(), text, time.Now()}) {
		s.client.log.Info("search lacked an index", "view", s.view, "hint", text)
	}
}

// hintText returns a sentence that ends with the view's postgres section, which has one more index.
func (s *Store) hintText(paths []string) (string, error) {
	var indexes []any
	for _, index := range append(slices.Clip(s.section.Indexes), paths) {
		if indexes = append(indexes, index); len(index) == 1 {
			indexes[len(indexes)-1] = index[0]
		}
	}
	section, limit := map[string]any{"indexes": indexes}, ""
	if s.section.Language != "" {
		section["language"] = s.section.Language
	}
	if len(indexes) > declaredIndexesMax {
		limit = fmt.Sprintf(", without one of the first %d indexes", declaredIndexesMax)
	}
	line, err := yaml.Marshal(struct {
		Postgres any `yaml:"postgres,flow"`
	}{section})
	return fmt.Sprintf("a search was slow for lack of an index; set this in the file of view %s%s: %s", s.view, limit, strings.TrimSpace(string(line))), err
}

// rememberHint reports whether the hint is new.
func rememberHint(h hint) bool {
	recentHints.Lock()
	defer recentHints.Unlock()
	others := slices.DeleteFunc(recentHints.list, func(old hint) bool { return old.key == h.key && old.text == h.text })
	isNew := len(others) == len(recentHints.list)
	recentHints.list = slices.Insert(others[:min(len(others), hintsMax-1)], 0, h)
	return isNew
}

// hints returns the newest hints for the store's definition.
func (s *Store) hints() (texts []string) {
	recentHints.Lock()
	defer recentHints.Unlock()
	for _, h := range recentHints.list {
		if h.key == s.hintKey() && time.Since(h.at) < hintLifetime && len(texts) < viewHintsMax {
			texts = append(texts, h.text)
		}
	}
	return texts
}
