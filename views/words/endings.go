package words

import "strings"

// accentedEndings has the endings that the stemmer of a language knows only with their accents. A term is computed from
// the spelling, so that it does not matter whether a person types them. Each pair that fits is applied, in this order.
var accentedEndings = map[string][][2]string{
	"french":  {{"ee", "ée"}, {"ees", "ées"}, {"iere", "ière"}, {"ieres", "ières"}},
	"spanish": {{"acion", "ación"}, {"ucion", "ución"}, {"logia", "logía"}, {"logias", "logías"}},
	"portuguese": {
		{"oes", "ao"}, {"veis", "vel"}, {"acao", "ação"}, {"ucao", "ução"}, {"avel", "ável"}, {"ivel", "ível"},
		{"encia", "ência"}, {"encias", "ências"}, {"ancia", "ância"},
	},
}

// withAccents returns a spelling with the ending that the stemmer expects.
func (a Analyzer) withAccents(spelling string) string {
	if base, found := strings.CutSuffix(spelling, "ه"); found && a.restoresTehMarbuta() {
		return base + "ة"
	}
	for _, ending := range accentedEndings[a.language] {
		if base, found := strings.CutSuffix(spelling, ending[0]); found && base != "" {
			spelling = base + ending[1]
		}
	}
	return spelling
}

// restoresTehMarbuta reports whether a last ه of a spelling is stemmed as ة, which it is more often.
func (a Analyzer) restoresTehMarbuta() bool {
	return a.language == "arabic"
}
