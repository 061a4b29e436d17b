package cache

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/projectors/sink"
)

// termFormat is the format of the key term. Its value is "<format>:<term in 20 digits>".
const termFormat = 1

// droppedTermTTL is how long Redis keeps the term of a dropped view. Without the key, it refuses the changes of every
// term, and only a process that has just confirmed its lease stores a new one.
const droppedTermTTL = time.Hour

func (s *Store) termKey() string { return s.key + "term" }

func termText(term uint64) string { return fmt.Sprintf("%d:%020d", termFormat, term) }

// UseTerm implements sink.Store.
func (s *Store) UseTerm(term uint64) {
	s.term.Store(term)
}

// Fence implements sink.Store. If Redis loses the term, every change returns sink.ErrLost until Fence is
// called again.
func (s *Store) Fence(ctx context.Context) error {
	term := s.term.Load()
	if term == 0 {
		return nil
	}
	err := runScript(ctx, s.client, fenceScript, []string{s.termKey()}, termText(term)).Err()
	if err == nil && s.peeked.Swap(false) {
		s.checked.Store(nil) // a writer's first check also covers the time in which none ran
	}
	return s.classify("fence", refusal(err, term))
}

// withTerm returns the script, keys and arguments of a change under a term. With term 0 it adds nothing.
func (s *Store) withTerm(term uint64, change changeScript, keys []string, args []any) (script, []string, []any) {
	if term == 0 {
		return change.plain, keys, args
	}
	return change.fenced, append(keys, s.termKey()), append(args, termText(term))
}

// runUnder runs a script if the view has the term, and returns its result.
func (s *Store) runUnder(ctx context.Context, term uint64, script changeScript, keys []string, args ...any) (int64, error) {
	chosen, keys, args := s.withTerm(term, script, keys, args)
	n, err := runScript(ctx, s.client, chosen, keys, args...).Int64()
	return n, refusal(err, term)
}

// command is a command of Redis with its arguments.
type command []any

// change runs commands on keys of the view in one step, if the view has the store's term.
func (s *Store) change(ctx context.Context, commands ...command) error {
	term := s.term.Load()
	if term != 0 {
		var args []any
		for _, c := range commands {
			args = append(append(args, len(c)), c...)
		}
		_, err := s.runUnder(ctx, term, commandsScript, nil, args...)
		return err
	}
	if len(commands) == 1 {
		return commandsOf(s.client).Do(ctx, commands[0]...).Err()
	}
	_, err := commandsOf(s.client).TxPipelined(ctx, func(p redis.Pipeliner) error {
		for _, c := range commands {
			p.Do(ctx, c...)
		}
		return nil
	})
	return err
}

// refusal translates the error of a script that has found another term. A higher one gives a *sink.TermError. A
// lower or missing one gives sink.ErrLost, because Redis has lost the result of Fence.
func refusal(err error, term uint64) error {
	reply, answered := errors.AsType[redis.Error](err)
	if !answered || !redis.HasErrorPrefix(err, "TERM") {
		return err
	}
	_, text, _ := strings.Cut(reply.Error(), "TERM")
	return termRefusal(strings.TrimSpace(text), term)
}

// termRefusal returns the error for a value of the key term that is not the expected one.
func termRefusal(text string, term uint64) error {
	stored, err := parseTerm(text)
	switch {
	case err != nil:
		return err
	case stored > term:
		return &sink.TermError{Term: term, Stored: stored}
	}
	return fmt.Errorf("term %d is not stored: %w", term, sink.ErrLost)
}

// parseTerm reads the value of the key term. It returns 0 for a missing one.
func parseTerm(text string) (uint64, error) {
	if text == "" {
		return 0, nil
	}
	digits, _ := strings.CutPrefix(text, strconv.Itoa(termFormat)+":")
	term, err := strconv.ParseUint(digits, 10, 64)
	if err != nil || text != termText(term) {
		return 0, sink.Fatalf("run the version that wrote it, or choose another redis.prefix",
			"the key of the term has %.40q, this version reads format %d", text, termFormat)
	}
	return term, nil
}

// refused returns the error of a generation's change, and records a loss of data.
func (g *generation) refused(err error) error {
	if errors.Is(err, sink.ErrLost) {
		return g.lose()
	}
	return err
}
