package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/input"
)

// CheckWaitUnit refuses a number after --wait, which would otherwise count as a service or an address.
func CheckWaitUnit(c *cobra.Command, args []string) error {
	v := waitOf(c)
	if v == nil || v.next < 0 || v.next >= len(args) {
		return nil
	}
	if number := args[v.next]; number != "" && strings.Trim(number, "0123456789") == "" {
		return fmt.Errorf("wait is %s: it must have a unit, such as --wait %[1]ss", number)
	}
	return nil
}

// waitValue is the value of --wait: how long a command waits; 0: it does not.
type waitValue struct {
	command    *cobra.Command
	limit, def time.Duration
	chosen     bool // the user has given a duration
	next       int  // index of the argument that follows a --wait without a value; -1: there is none
}

// WaitFlag adds --wait, --wait=10s and --wait 10s. The result is 0 without the flag, and def without a duration.
func WaitFlag(c *cobra.Command, def time.Duration) *time.Duration {
	return WaitFlagUntil(c, def, "it is done")
}

// DefaultWaitFlag is [WaitFlagUntil] for a command that waits unless it gets --wait=0.
func DefaultWaitFlag(c *cobra.Command, def time.Duration, until string) *time.Duration {
	return addWaitFlag(&waitValue{command: c, def: def, limit: def},
		"wait until "+until+", at most this long; --wait=0 returns at once")
}

// WaitFlagUntil is [WaitFlag] with its own text in the help, which follows "wait until".
func WaitFlagUntil(c *cobra.Command, def time.Duration, until string) *time.Duration {
	usage := "wait until " + until + ", at most this long; without a duration, " + ShortDuration(def)
	return addWaitFlag(&waitValue{command: c, def: def}, usage)
}

// withoutDuration is the value of a --wait that has none.
const withoutDuration = "true"

func addWaitFlag(v *waitValue, usage string) *time.Duration {
	v.next = -1
	v.command.Flags().VarPF(v, "wait", "", usage).NoOptDefVal = withoutDuration
	return &v.limit
}

func (v *waitValue) Set(text string) error {
	v.next = -1
	v.chosen = false
	if text == withoutDuration {
		v.next = v.command.Flags().NArg()
	}
	word := strings.ToLower(strings.TrimSpace(text))
	limit, err := input.ParseDuration(word)
	switch on, notBool := input.ParseBool(word); {
	case notBool == nil && !on:
		v.limit = 0
	case notBool == nil && word != "1": // 1 is rather a duration without its unit
		v.limit = v.def
	case err != nil:
		return err
	case limit < 0:
		return errors.New("it must be a duration with a unit, such as 30s or 5m, or 0")
	default:
		v.limit = limit
		v.chosen = true
	}
	return nil
}

func (v *waitValue) String() string { return strings.TrimPrefix(v.limit.String(), "0s") }

func (*waitValue) Type() string { return "duration" }

// waitOf returns the value of a command's --wait; nil: it has none.
func waitOf(c *cobra.Command) *waitValue {
	if f := c.Flags().Lookup("wait"); f != nil {
		v, _ := f.Value.(*waitValue)
		return v
	}
	return nil
}

// takeDuration reads the argument after --wait as its value, if that is a duration and the other arguments are
// enough. It returns the remaining arguments. pflag accepts an optional value only after an equals sign.
func (v *waitValue) takeDuration(args []string, enough func([]string) bool) []string {
	if v.next < 0 || v.next >= len(args) {
		return args
	}
	rest := slices.Delete(slices.Clone(args), v.next, v.next+1)
	limit, err := time.ParseDuration(args[v.next])
	if err != nil || limit < 0 || !enough(rest) {
		return args
	}
	v.limit = limit
	v.chosen = true
	v.next = -1
	return rest
}

// Deadline is the end of a wait for clients.
type Deadline struct {
	at    time.Time
	fixed bool          // the user has chosen it
	lost  time.Duration // the longest time that a lost client has had left
}

// NewDeadline begins the wait of a command with a --wait flag.
func NewDeadline(c *cobra.Command) *Deadline {
	v := waitOf(c)
	return &Deadline{at: time.Now().Add(v.limit), fixed: v.chosen}
}

// Left returns the remaining time, which is not negative.
func (d *Deadline) Left() time.Duration {
	return max(0, time.Until(d.at.Add(d.lost))).Round(time.Millisecond)
}

// Extend moves the deadline.
func (d *Deadline) Extend(by time.Duration) { d.at = d.at.Add(by) }

// AllowForLost adds the time for which a lost client is still pending to a default deadline. A time that the user has
// chosen stays.
func (d *Deadline) AllowForLost(ms int64) {
	if !d.fixed {
		d.lost = max(d.lost, time.Duration(ms)*time.Millisecond)
	}
}

// Remaining shows a time that is left, in whole seconds.
func Remaining(ms int64) string {
	return ShortDuration((time.Duration(ms)*time.Millisecond + time.Second - 1).Truncate(time.Second))
}

// PollInterval is the time between two questions of a command that waits.
const PollInterval = 200 * time.Millisecond

// ErrUnverifiable means that the caller may not read the state that a command waits for.
var ErrUnverifiable = errors.New("its end cannot be verified")

// Await calls pending until that returns an empty text, and shows each new text as progress. An error of
// pending ends the wait; [ErrUnverifiable] is only a warning unless the user gave --wait.
func (e *Env) Await(c *cobra.Command, limit time.Duration, pending func(context.Context) (string, error)) error {
	ctx, cancel := context.WithTimeout(c.Context(), limit)
	defer cancel()
	shown := "no answer yet"
	for {
		text, err := pending(ctx)
		switch {
		case err == nil && text == "":
			return nil
		case c.Context().Err() != nil:
			return c.Context().Err()
		case ctx.Err() != nil:
			return fmt.Errorf("not done after %s: %s. It goes on; `rollcall node list` shows the state", ShortDuration(limit), shown)
		case errors.Is(err, ErrUnverifiable) && !c.Flags().Changed("wait"):
			c.PrintErrln("warning:", err)
			return nil
		case err != nil:
			return err
		case text != shown:
			shown = text
			e.Progress(c, "waiting: %s", text)
		}
		select {
		case <-ctx.Done():
		case <-time.After(PollInterval):
		}
	}
}
