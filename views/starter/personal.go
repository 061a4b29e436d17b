package starter

import (
	"regexp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// personalName matches the words of a column's name, separated by blanks, that indicate personal data.
var personalName = regexp.MustCompile(`\b(e ?mail|(tele)?phone|mobile|fax|(first|last|given|family|middle|full) ?name|surname|` +
	`street|^line ?\d$|address( line)? ?\d?$|post(al)? ?code|zip( ?code)?|ip|user agent|birth(day|date)?|dob|ssn|iban|passport)\b`)

// personTable matches the name of a table whose rows are people.
var personTable = regexp.MustCompile(`(user|customer|client|member|person|people|employee|patient|student|contact|subscriber|guest|buyer)s?$`)

// inputTable matches the name, without separators, of a table that stores what visitors have typed into a form.
var inputTable = regexp.MustCompile(`(submission|[ie]nquir(y|ie)|feedback|complaint|signup|registration|rsvp|lead|applicant|guestbook|` +
	`jobapplication|(contact|support|callback|quote)(us|form)?(message|request)|(abuse|spam)report|` +
	`(form|survey|questionnaire)s?(field)?(entr(y|ie)|response|answer|result|data))s?(data|value|field|answer|file|meta|entr(y|ie))?s?$`)

// isVisitorInput reports whether a table has what visitors have submitted. Its texts can have any personal data.
func isVisitorInput(s *row.Schema) bool {
	return inputTable.MatchString(views.JoinedWords(s.Name)) ||
		views.HasColumnNamed(s, "formdata", "formvalues", "submitteddata", "submissiondata", "posteddata", "submissionid")
}

// editorColumn matches the words of a column that records who maintains a row. Such a row is not about that person.
var editorColumn = regexp.MustCompile(`\b(by|creator|editor|modifier|updater|manager)( id)?$`)

// spacedWords returns the words of a name in lower case, separated by blanks.
func spacedWords(name string) string { return strings.Join(views.NameWords(name), " ") }

// isPersonal reports whether the name of a column indicates personal data, such as an address.
func isPersonal(c row.Column) bool {
	return c.Type.Class != row.Bool && personalName.MatchString(spacedWords(c.Name))
}

// isPerson reports whether the rows of a table are people, by its name or because they can log in. The table need not
// be captured.
func (g *guesser) isPerson(table string) bool {
	s := g.byName[table]
	return personTable.MatchString(views.JoinedWords(table)) || s != nil && views.HasColumnNamed(s, "email", "username", "login") &&
		views.HasColumnNamed(s, "password", "passwordhash", "passworddigest", "encryptedpassword", "hashedpassword")
}

// isAboutPeople reports whether a list of the rows that reference a root by fk would show personal data. The rows have
// such columns, or belong to a person: directly, as a review does, or through other rows, as a line of a wish list does.
// The input of visitors is listed only in a document that is such input itself.
func (g *guesser) isAboutPeople(root, child *row.Schema, fk views.ForeignKey) bool {
	part := isPart(child, root)
	if !part && (slices.ContainsFunc(child.Columns, isPersonal) || isVisitorInput(child) && !isVisitorInput(root)) {
		return true
	}
	// Ignore the tables that the root itself references, such as its shop.
	known := g.referenced(root.QualifiedName(), nil)
	for _, other := range g.outgoing[fk.Table] {
		if slices.Equal(other.Columns, fk.Columns) || namesEditor(other) {
			continue
		}
		if g.isPerson(other.RefTable) {
			return true
		}
		if part || known[other.RefTable] {
			continue
		}
		for table := range g.referenced(other.RefTable, known) {
			if table != root.QualifiedName() && g.isPerson(table) {
				return true
			}
		}
	}
	return false
}

// referenced returns a table and all that it references, also indirectly. It does not follow the references of the
// tables in stop, nor those to editors.
func (g *guesser) referenced(table string, stop map[string]bool) map[string]bool {
	found := map[string]bool{table: true}
	for queue := []string{table}; len(queue) > 0; queue = queue[1:] {
		for _, fk := range g.outgoing[queue[0]] {
			if !stop[fk.Table] && !found[fk.RefTable] && !namesEditor(fk) {
				found[fk.RefTable], queue = true, append(queue, fk.RefTable)
			}
		}
	}
	return found
}

func namesEditor(fk views.ForeignKey) bool {
	return len(fk.Columns) == 1 && editorColumn.MatchString(spacedWords(fk.Columns[0]))
}
