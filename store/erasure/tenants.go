package erasure

import (
	"cmp"
	"context"
	"fmt"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/privacy"
)

// Definitions has all tables that were ever captured. It is *schemas.Registry.
type Definitions interface {
	privacy.Versions
	Tables() []*row.Schema
}

// Check returns privacy.ErrUnknownKind if there can be no such subject. A subject that wrongly has or lacks a tenant,
// or whose id has the wrong form, is accepted only if it has a key.
func (s *Service) Check(ctx context.Context, who privacy.Subject) error {
	if err := s.Rules.Check(who); err != nil {
		return err
	}
	refusal := s.Rules.Current(who)
	if refusal == nil && s.Definitions != nil {
		tables := s.Definitions.Tables()
		refusal = cmp.Or(s.Rules.Captured(who, tables, s.Definitions), s.Rules.CheckID(who, tables, s.Definitions))
	}
	if refusal == nil {
		return nil
	}
	if r, err := s.record(ctx, who); err != nil || len(r.Keys) > 0 {
		return err
	}
	return refusal
}

// underOtherNames describes the other keys that may have encrypted values of a subject. An erasure does not destroy
// them, because they may also have encrypted those of other people.
func (s *Service) underOtherNames(who privacy.Subject) (left []string, err error) {
	if s.Rules.PerTenant(who.Kind) {
		return []string{fmt.Sprintf("newer values have a key for each tenant: lanternist erase SCHEMA.%s", who)}, nil
	}
	if s.Definitions == nil {
		return nil, nil
	}
	for _, other := range s.Rules.OtherNames(who, s.Definitions.Tables(), s.Definitions) {
		_, found, err := s.Keys.Find(other.Name())
		if err != nil {
			return nil, err
		}
		if found {
			left = append(left, fmt.Sprintf("values may also have the key of %[1]s, which other tenants may share; to destroy it: lanternist erase %[1]s", other))
		}
	}
	return left, nil
}
