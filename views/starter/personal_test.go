package starter

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/catalogtest"
	"github.com/lanternist/lanternist/views"
)

func TestStarterLeavesVisitorsInputOutOfLists(t *testing.T) {
	for name, listed := range map[string]bool{
		"forms_formsubmission.body": false, "webform_submission_data.body": false, "ContactMessages.body": false, "enquiries.body": false,
		"survey_responses.body": false, "page_feedback.body": false, "crm_leads.body": false, "job_applications.body": false,
		"entries.form_data": false, "forms_formentry.body": false,
		"forms_formfield.body": true, "faq_answers.body": true, "blog_entries.body": true, "submission_types.body": true,
	} {
		child, column, _ := strings.Cut(name, ".")
		tables := []*row.Schema{catalogtest.Table(1, 1, "pages", "*id int"), catalogtest.Table(2, 2, child, "*id int", "page_id int", column+" text")}
		keys := []views.ForeignKey{{Table: "public." + child, Columns: []string{"page_id"}, RefTable: "public.pages", RefColumns: []string{"id"}}}
		for _, roots := range [][]*row.Schema{nil, tables[:1]} {
			list, _ := Views(tables, keys, Options{Roots: roots})
			if text := string(list[0].Text); len(list) != 1 || strings.Contains(text, "\n    many:") != listed {
				t.Errorf("%s: want listed = %t:\n%s", name, listed, text)
			}
		}
	}
}
