package issuer

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/httpapi/access"
)

// The reasons that callers see. Only a token with a valid signature gets another reason than reasonInvalid.
const (
	reasonInvalid = "the token is not valid"
	reasonExpired = "the token has expired"
	reasonEarly   = "the token is not valid yet"
)

// Bounds of what a message shows of a token or a key set.
const (
	maxShownBytes  = 200
	maxShownValues = 10
)

func refuse(reason, format string, values ...any) error {
	return &access.Refusal{Reason: reason, Detail: fmt.Sprintf(format, values...)}
}

func invalid(format string, values ...any) error { return refuse(reasonInvalid, format, values...) }

// quote makes foreign text safe for a log or a terminal.
func quote(text string) string { return strconv.Quote(shorten(text)) }

func shorten(text string) string {
	if len(text) <= maxShownBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxShownBytes], "") + "…"
}

// quoteAll returns the first texts, quoted, in brackets.
func quoteAll(texts []string) string {
	var shown []string
	for _, text := range texts[:min(len(texts), maxShownValues)] {
		shown = append(shown, quote(text))
	}
	if len(texts) > maxShownValues {
		shown = append(shown, "…")
	}
	return "[" + strings.Join(shown, ", ") + "]"
}
