package inspect

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/internal/output"
)

// maxShown is how many differences a comparison prints. It counts all.
const maxShown = 20

// Comparison prints where a definition would decide differently than recorded instances did.
type Comparison struct {
	Process *process.Process
	Out     io.Writer

	instances, compared, skipped, different int
}

// Add compares the decisions of an instance, which must have its inputs.
func (c *Comparison) Add(d *InstanceDetail) error {
	recording, err := d.Recording()
	if err != nil {
		_, err = fmt.Fprintf(c.Out, "skipped: %s\n", printable(err.Error()))
		return err
	}
	result, err := c.Process.Retrial(recording)
	if err != nil {
		return fmt.Errorf("%s: %w", d.Stream, err)
	}
	c.instances, c.compared, c.skipped = c.instances+1, c.compared+result.Compared, c.skipped+result.Skipped
	list := func(effects []string) string { return printable(cmp.Or(strings.Join(effects, "; "), "-")) }
	for _, diff := range result.Differences {
		if c.different++; c.different <= maxShown {
			fmt.Fprintf(c.Out, "%s #%d, after %s\n  was: %s\n  now: %s\n", printable(d.Stream), diff.Version, printable(diff.Input), list(diff.Was), list(diff.Now))
		}
	}
	return nil
}

// Finish prints the totals. It returns an error if a decision differs.
func (c *Comparison) Finish() error {
	fmt.Fprintf(c.Out, "%s: %s, %s compared, %d different, %d skipped because their input was not found\n",
		c.Process.Name, output.Count(c.instances, "instance", "instances"), output.Count(c.compared, "decision", "decisions"), c.different, c.skipped)
	if c.different > 0 {
		return fmt.Errorf("%s would decide differently", c.Process.Name)
	}
	return nil
}
