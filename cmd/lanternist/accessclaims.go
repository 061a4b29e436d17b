package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/access/rules"
)

// addViewClaims adds the claims that a principal has from a view, and a line with the source of each claim. credential
// names the source of its own claims.
func (e *explanation) addViewClaims(ctx context.Context, cfg *config.Config, p *access.Principal, credential string) error {
	from := p.ClaimsFrom
	var document []byte
	id, absent := from.DocumentID(p.Claims)
	var err error
	if absent == nil {
		if document, err = claimsDocument(ctx, cfg, from, id); errors.Is(err, errNoDocument) {
			absent = err
		} else if err != nil {
			return err
		}
	}
	if e.claims, err = from.Merge(p.Claims, document); err != nil {
		return err
	}
	origin := fmt.Sprintf("document %q of view %s", id, from.View)
	for _, name := range slices.Sorted(maps.Keys(p.Claims)) {
		e.addClaim(name, credential)
	}
	for _, name := range from.Claims {
		switch _, present := e.claims[name]; {
		case present:
			e.addClaim(name, origin)
		case absent != nil:
			e.add("user."+name, "absent: "+absent.Error())
		default:
			e.add("user."+name, "absent: "+origin+" lacks this field")
		}
	}
	return nil
}

// addIssuerHints adds a line for each issuer whose claims_from could complete the claims. An issuer is omitted if one
// of its listed claims was given, because --issuer refuses that.
func (e *explanation) addIssuerHints(cfg *config.Config) {
	isGiven := func(name string) bool {
		_, given := e.claims[name]
		return given
	}
	_, issuers, _ := cfg.Access.Resolve()
	for _, s := range issuers {
		if from := s.ClaimsFrom; from != nil && !slices.ContainsFunc(from.Claims, isGiven) {
			e.add("hint", fmt.Sprintf("the claims from view %s are absent; add them with --issuer %s", from.View, s.Name))
		}
	}
}

func (e *explanation) addClaim(name, source string) {
	value, more := e.claims[name], ""
	if list, ok := value.([]any); ok && len(list) > shownValuesMax {
		value, more = list[:shownValuesMax], fmt.Sprintf(" (%d more)", len(list)-shownValuesMax)
	}
	text, err := json.Marshal(value)
	if err != nil { // a number is too large for a double
		text = fmt.Append(nil, value)
	}
	e.add("user."+name, fmt.Sprintf("from %s: %s%s", source, text, more))
}

// claimsDocument asks the daemon to compose a caller's document by the view's file.
func claimsDocument(ctx context.Context, cfg *config.Config, from *access.ClaimsFrom, id string) ([]byte, error) {
	def, err := definitionNamed(cfg, from.View)
	if err != nil {
		return nil, badInput(fmt.Errorf("claims_from: %w", err))
	}
	compiled, err := compileWithSource(ctx, cfg, def)
	if err != nil {
		return nil, err
	}
	view := compiled[0]
	for _, name := range from.Claims {
		if !slices.Contains(rules.ClaimFields(view), name) {
			return nil, badInput(fmt.Errorf("claims_from: view %s has no field %q; see: lanternist check", from.View, name))
		}
	}
	id = rules.StoredClaimsID(view, id)
	if _, err := view.Key(id); err != nil || view.StoredID(id) != id { // a preview accepts more spellings
		return nil, noDocument(def, id)
	}
	document, err := previewDocument(ctx, cfg, def, id, "claims_from")
	if len(document) > rules.MaxClaimsBytes {
		return nil, fmt.Errorf("document %q of view %s has %d bytes, so its caller gets 503; claims may have %d", id, from.View, len(document), rules.MaxClaimsBytes)
	}
	return document, err
}
