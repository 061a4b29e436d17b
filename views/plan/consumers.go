package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/event"
)

// Consumer is a relay or a queue. One that is only wanted has nothing but its name.
type Consumer struct {
	Projector string       `json:"projector"` // "relay.hook"
	Offset    event.Offset `json:"offset" doc:"The journal was read up to this offset."`
	Messages  int          `json:"messages" doc:"Unacknowledged messages of a queue, with its dead letters."`
	Letters   int          `json:"letters" doc:"Dead letters of a relay, with the events that wait behind them."`
}

func deletionEffect(c Consumer) string {
	lost := fmt.Sprintf("the events after offset %s are not delivered", c.Offset)
	if c.Messages > 0 {
		lost = fmt.Sprintf("its unacknowledged messages (%d) are deleted, and %s", c.Messages, lost)
	}
	if c.Letters > 0 {
		lost = fmt.Sprintf("its dead letters (%d) can no longer be redriven, and %s", c.Letters, lost)
	}
	return "it is removed: " + lost
}

// removalEffect returns what the plan does with a consumer that is not wanted, or "" if that needs no warning.
func (p *Plan) removalEffect(c Consumer) string {
	switch {
	case p.deletes(c.Projector):
		return deletionEffect(c)
	case p.KeepData:
		return ""
	}
	kept := "its position is kept"
	if c.Messages > 0 {
		kept = fmt.Sprintf("its unacknowledged messages (%d) and its position are kept", c.Messages)
	}
	return fmt.Sprintf("it stops: %s until you run lanternist apply --delete-backlog %s. "+
		"The events after offset %s expire with journal.retention", kept, c.Projector, c.Offset)
}

// removalWarnings returns a warning for each deployed relay or queue that is not wanted.
func (p *Plan) removalWarnings(deployed, wanted []Consumer) (warnings []string) {
	isIn := func(list []Consumer, c Consumer) bool {
		return slices.ContainsFunc(list, func(other Consumer) bool { return other.Projector == c.Projector })
	}
	for _, c := range deployed {
		if isIn(wanted, c) || p.removalEffect(c) == "" {
			continue
		}
		kind, name, _ := strings.Cut(c.Projector, ".")
		text := fmt.Sprintf("%s %s is not configured any more, so %s", kind, name, p.removalEffect(c))
		for _, next := range wanted {
			if strings.HasPrefix(next.Projector, kind+".") && !isIn(deployed, next) {
				text += fmt.Sprintf(".\n%s does not continue its work. To rename it, first wait until "+
					"lanternist status shows no lag and no dead letters for %s",
					next.Projector, c.Projector)
				break
			}
		}
		warnings = append(warnings, text)
	}
	return warnings
}
