package httpapi

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/store/deadletter"
)

// Limits of the list of groups.
const (
	maxLetterGroups  = 100
	groupReasonBytes = 512
	letterGroupsScan = 5 * time.Second
)

// letterGroup has the dead letters of one projector and class whose reasons differ only in ids, numbers and values.
type letterGroup struct {
	Group     string    `json:"group" doc:"Selects these letters, as group= of the list, a redrive or a discard."`
	Projector string    `json:"projector"`
	View      string    `json:"view,omitempty"`
	Class     string    `json:"class"`
	Reason    string    `json:"reason" doc:"That of the first letter."`
	First     string    `json:"first" doc:"The id of the first letter."`
	Letters   int       `json:"letters"`
	Oldest    time.Time `json:"oldest"`
}

type letterGroupsBody struct {
	Groups []letterGroup `json:"groups" doc:"Up to 100, the largest first."`
	Other  int           `json:"other" doc:"Letters of further groups."`
	More   bool          `json:"more,omitempty" doc:"Not all letters were counted within 5 seconds."`
}

func (s *letterRoutes) registerLetterGroups(api huma.API) {
	huma.Register(api, route.Get("list-deadletter-groups", "/v1/deadletters/groups", "dead letters", "Count dead letters by projector and reason"), s.listGroups)
}

func (s *letterRoutes) listGroups(ctx context.Context, in *LetterFilter) (*response[letterGroupsBody], error) {
	selection := in.filter()
	if err := selection.Validate(); err != nil {
		return nil, route.BadQuery("since", in.Since, "%v", err)
	}
	body, end := letterGroupsBody{Groups: []letterGroup{}}, time.Now().Add(letterGroupsScan)
	err := selection.list(ctx, s.letters, func(l deadletter.Letter) error {
		if body.More = time.Now().After(end); body.More {
			return errEnough
		}
		body.add(&l)
		return nil
	})
	if err != nil && !errors.Is(err, errEnough) {
		return nil, s.lettersProblem(err)
	}
	slices.SortStableFunc(body.Groups, func(a, b letterGroup) int { return cmp.Compare(b.Letters, a.Letters) })
	return &response[letterGroupsBody]{Body: body}, nil
}

func (b *letterGroupsBody) add(l *deadletter.Letter) {
	id := groupOf(l)
	switch i := slices.IndexFunc(b.Groups, func(g letterGroup) bool { return g.Group == id }); {
	case i >= 0:
		g := &b.Groups[i]
		if g.Letters++; l.Time.Before(g.Oldest) {
			g.Oldest = l.Time
		}
	case len(b.Groups) == maxLetterGroups:
		b.Other++
	default:
		view, _ := l.Document()
		b.Groups = append(b.Groups, letterGroup{
			Group: id, Projector: l.Projector, View: view, Class: l.Class, Reason: l.Reason, First: l.ID, Letters: 1, Oldest: l.Time,
		})
	}
}

// variableText matches the parts of a reason that differ between letters of one cause: words with a digit, and quoted
// values after a colon or the word "id". Other quoted words are usually names of fields.
var variableText = regexp.MustCompile(`(:|\bid) ("[^"]*"|'[^']*')|[\w-]*\d[\w.-]*`)

// groupOf returns the id of a letter's group.
func groupOf(l *deadletter.Letter) string {
	reason := strings.ReplaceAll(l.Reason, "document "+l.DocumentID+":", "document:")
	reason = variableText.ReplaceAllLiteralString(reason[:min(len(reason), 4*groupReasonBytes)], "?")
	sum := sha256.Sum256([]byte(l.Projector + "\x00" + l.Class + "\x00" + reason[:min(len(reason), groupReasonBytes)]))
	return hex.EncodeToString(sum[:8])
}

// letterSelection is a filter that may also name a group.
type letterSelection struct {
	deadletter.Filter
	group string
}

// All reports whether every letter is selected.
func (f *letterSelection) All() bool { return f.group == "" && f.Filter.All() }

// Matches reports whether a letter is selected.
func (f *letterSelection) Matches(l *deadletter.Letter) bool {
	return f.Filter.Matches(l) && f.inGroup(l)
}

func (f *letterSelection) inGroup(l *deadletter.Letter) bool {
	return f.group == "" || groupOf(l) == f.group
}

// list visits the selected letters, up to the filter's limit.
func (f *letterSelection) list(ctx context.Context, store *deadletter.Store, visit func(deadletter.Letter) error) error {
	if f.group == "" {
		return store.List(ctx, f.Filter, visit)
	}
	unlimited, visited := f.Filter, 0
	unlimited.Limit = 0
	err := store.List(ctx, unlimited, func(l deadletter.Letter) error {
		if !f.inGroup(&l) {
			return nil
		}
		if visited++; f.Limit > 0 && visited > f.Limit {
			return errEnough
		}
		return visit(l)
	})
	if errors.Is(err, errEnough) {
		return nil
	}
	return err
}
