package words

import "unicode/utf8"

// The first letters that a person types begin thousands of words. So an index may also have a token for the first letter
// of a word, and one for its first two.

// PrefixMark precedes such a beginning of a spelling or of a FirstToken, with the mark of that token.
const PrefixMark = "*"

// prefixBytesMax excludes two ideographs, which are a whole word.
const prefixBytesMax = 4

// PrefixTokens returns the tokens for the beginnings of a token, the shorter one first. It returns none unless the token
// is a spelling with its mark, or a FirstToken.
func PrefixTokens(token string) []string {
	if len(token) < 2 || token[:1] != SpellingMark && token[:1] != firstMark {
		return nil
	}
	_, first := utf8.DecodeRuneInString(token[1:])
	_, second := utf8.DecodeRuneInString(token[1+first:])
	if second == 0 || first+second > prefixBytesMax {
		return []string{PrefixMark + token[:1+first]}
	}
	longer := PrefixMark + token[:1+first+second]
	return []string{longer[:len(longer)-second], longer}
}

// PrefixToken returns the longest of a prefix's PrefixTokens, or "". whole reports whether the token has all letters of the
// prefix. If it does not, the token also matches words that begin otherwise.
func PrefixToken(prefix string) (token string, whole bool) {
	if tokens := PrefixTokens(prefix); tokens != nil {
		token = tokens[len(tokens)-1]
	}
	return token, len(token) == len(PrefixMark)+len(prefix)
}
