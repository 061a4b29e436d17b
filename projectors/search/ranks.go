package search

import (
	"context"
	"maps"
	"reflect"
	"slices"
)

// A sort by an enum compares stored ranks, because a server may allow no scripts. A rank is a text, so a new label gets
// one between those of its neighbours, and no document changes. Each index has its ranks in its _meta, before any document
// has them.

// ranks has the rank of each label, by the name of the field in keysMember. It is immutable.
type ranks map[string]map[string]string

// unknownRank is that of a value which is no label. It is greater than all others.
const unknownRank = "~"

// of returns the rank of a label.
func (r ranks) of(name string, label []byte) string {
	if rank, ok := r[name][string(label)]; ok {
		return rank
	}
	return unknownRank
}

// extend returns the ranks with those of the labels that they lack. w may be nil.
func (w *keysWriter) extend(stored ranks) ranks {
	if w == nil {
		return stored
	}
	all := ranks{}
	maps.Copy(all, stored)
	for i, c := range w.comparers {
		if c.IsEnum() {
			all[w.names[i]] = rankLabels(stored[w.names[i]], c.Labels())
		}
	}
	if len(all) == 0 {
		return stored
	}
	return all
}

// keepsOrder reports whether the ranks of an earlier writer fit the order of the labels. Both may be nil.
func (w *keysWriter) keepsOrder(earlier *keysWriter) bool {
	if w == nil {
		return true
	}
	all := w.extend(earlier.extend(nil))
	for i, c := range w.comparers {
		var list []string
		for _, label := range c.Labels() {
			list = append(list, all[w.names[i]][label])
		}
		if !slices.IsSorted(list) {
			return false
		}
	}
	return true
}

// rankLabels returns a copy of the ranks of one enum that has all labels.
func rankLabels(stored map[string]string, labels []string) map[string]string {
	all := make(map[string]string, len(labels))
	maps.Copy(all, stored)
	from, low := 0, ""
	for i, label := range labels {
		if high, ok := stored[label]; ok {
			spread(all, labels[from:i], low, high)
			from, low = i+1, high
		}
	}
	spread(all, labels[from:], low, "")
	return all
}

// spread gives labels ascending ranks between two others.
func spread(all map[string]string, labels []string, low, high string) {
	if len(labels) == 0 {
		return
	}
	middle, rank := len(labels)/2, between(low, high)
	all[labels[middle]] = rank
	spread(all, labels[:middle], low, rank)
	spread(all, labels[middle+1:], rank, high)
}

// between returns a rank between two others; "" is no bound. A rank has letters and does not end with "a", so there is
// always room before it.
func between(low, high string) string {
	var rank []byte
	for i := 0; ; i++ {
		from, to := byte('a'), byte('z'+1)
		if i < len(low) {
			from = low[i]
		}
		if i < len(high) {
			to = high[i]
		}
		if from+1 < to {
			return string(append(rank, (from+to)/2))
		}
		if rank = append(rank, from); from != to {
			high = ""
		}
	}
}

// loadRanks makes the writes to an index use its ranks. It first stores those of new labels.
func (s *Store) loadRanks(ctx context.Context, g *Generation, about meta) error {
	if all := s.keys.extend(about.Ranks); !reflect.DeepEqual(all, about.Ranks) {
		about.Ranks = all
		return s.storeMeta(ctx, g, about)
	}
	s.ranks.Store(g.names.index, about.Ranks)
	return nil
}

// ranksOf returns the ranks of an index that was created or opened.
func (h *sharedState) ranksOf(index string) ranks {
	stored, _ := h.ranks.Load(index)
	r, _ := stored.(ranks)
	return r
}
