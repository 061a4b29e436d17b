package words

// Each character of Chinese and hiragana is a word of the index, but most words of these languages have two or more. So
// an index also stores each pair of neighbours.

// Pair returns the term of two words of a text if they are adjacent ideographs, or "".
func (a Analyzer) Pair(left, right Word) string {
	if left.To != right.From || !IsIdeograph(left.Spelling) || !IsIdeograph(right.Spelling) {
		return ""
	}
	return shorten(left.Spelling + right.Spelling)
}
