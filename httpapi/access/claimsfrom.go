package access

import (
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"

	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/internal/expr"
)

// ClaimsFrom names the document of a view whose fields are further claims of a principal. It is immutable.
type ClaimsFrom struct {
	View   string
	ID     string   // a CEL expression over the claims of the credential
	Claims []string // the names of top-level fields

	id *expr.Program // nil if ID is not valid
}

// NewClaimsFrom compiles the expression of the id, and returns its mistakes. With a mistake, DocumentID always fails.
func NewClaimsFrom(view, id string, claims []string) (_ *ClaimsFrom, mistakes []string) {
	program, problems := expr.CompileClaim(id)
	for _, p := range problems {
		mistakes = append(mistakes, p.String())
	}
	if program != nil {
		switch t := program.Type(); t.Kind() {
		case types.DynKind, types.StringKind, types.IntKind, types.UintKind:
		default:
			mistakes = append(mistakes, fmt.Sprintf("it has the type %s; write a text or an integer, such as user.id", expr.TypeName(t)))
		}
	}
	return &ClaimsFrom{View: view, ID: id, Claims: claims, id: program}, mistakes
}

// Inputs returns the names of the claims that the id reads.
func (f *ClaimsFrom) Inputs() (names []string) {
	for _, path := range expr.ClaimPaths(f.id) {
		if parts := strings.Split(path, "."); len(parts) > 1 {
			names = append(names, parts[1])
		}
	}
	return names
}

// DocumentID returns the id for the claims of a credential. An error means that the caller has no document.
func (f *ClaimsFrom) DocumentID(own map[string]any) (string, error) {
	if f.id == nil {
		return "", errors.New("the expression of the id is not valid")
	}
	result, err := f.id.Eval(expr.Claims(own))
	if err != nil {
		return "", fmt.Errorf("%s has failed: %w", f.ID, err)
	}
	switch v := result.Value.(type) {
	case types.String:
		if v == "" {
			return "", fmt.Errorf("%s is empty", f.ID)
		}
		return string(v), nil
	case types.Int:
		return strconv.FormatInt(int64(v), 10), nil
	case types.Uint:
		return strconv.FormatUint(uint64(v), 10), nil
	}
	return "", fmt.Errorf("%s is neither a text nor an integer", f.ID)
}

// Merge returns the claims of a credential, and the listed fields of a document, which may be nil.
func (f *ClaimsFrom) Merge(own map[string]any, document []byte) (map[string]any, error) {
	if document == nil {
		return own, nil
	}
	fields, err := ParseClaims(document)
	if err != nil {
		return nil, err
	}
	all := maps.Clone(own)
	for _, name := range f.Claims {
		if value, ok := fields[name]; ok {
			all[name] = value
		}
	}
	return all, nil
}
