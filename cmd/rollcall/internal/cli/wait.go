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
	v, ok := c.Flags().Lookup("wait").Value.(*WaitValue)
	if !ok || v.next < 0 || v.next >= len(args) {
		return nil
	}
	if number := args[v.next]; number != "" && strings.Trim(number, "0123456789") == "" {
		return fmt.Errorf("wait is %s: it must have a unit, such as --wait %[1]ss", number)
	}
	return nil
}

// WaitValue is the value of --wait: how long a command waits; 0: it does not.
type WaitValue struct {
	Top            *cobra.Command
	limit, Default time.Duration
	byDefault      bool // on a terminal
	next           int  // index of the argument that follows a --wait without a value; -1: there is none
}

// WaitFlag adds --wait, --wait=10s and --wait 10s. The result is 0 without the flag, and def without a duration.
func WaitFlag(c *cobra.Command, def time.Duration) *time.Duration {
	return AddWaitFlag(&WaitValue{Top: c, Default: def}, "wait until it is done, at most this long")
}

// TerminalWaitFlag is [waitFlag] for a command that waits by default on a terminal.
func TerminalWaitFlag(c *cobra.Command, def time.Duration) *time.Duration {
	return AddWaitFlag(&WaitValue{Top: c, Default: def, byDefault: true}, "wait until it is done, at most this long; default on a terminal, where --wait=0 returns at once")
}

func AddWaitFlag(v *WaitValue, usage string) *time.Duration {
	v.next = -1
	v.Top.Flags().VarPF(v, "wait", "", usage).NoOptDefVal = ShortDuration(v.Default)
	return &v.limit
}

// ShortDuration formats 5m0s as 5m.
func ShortDuration(d time.Duration) string {
	if text := d.String(); strings.HasSuffix(text, "m0s") {
		return strings.TrimSuffix(text, "0s")
	}
	return d.String()
}

func (v *WaitValue) Set(text string) error {
	if v.next = -1; text == ShortDuration(v.Default) {
		v.next = v.Top.Flags().NArg()
	}
	word := strings.ToLower(strings.TrimSpace(text))
	limit, err := input.ParseDuration(word)
	switch on, notBool := input.ParseBool(word); {
	case notBool == nil && !on:
		v.limit = 0
	case notBool == nil && word != "1": // 1 is rather a duration without its unit
		v.limit = v.Default
	case err != nil:
		return err
	case limit < 0:
		return errors.New("it must be a duration with a unit, such as 30s or 5m, or 0")
	default:
		v.limit = limit
	}
	return nil
}

func (v *WaitValue) String() string { return strings.TrimPrefix(v.limit.String(), "0s") }

func (*WaitValue) Type() string { return "duration" }

// ReadWaitArguments lets every --wait of the tree take the next argument, if that is a duration and the
// command has its arguments without it. pflag accepts an optional value only after an equals sign.
func ReadWaitArguments(c *cobra.Command) {
	for _, sub := range c.Commands() {
		ReadWaitArguments(sub)
	}
	f := c.Flags().Lookup("wait")
	if f == nil {
		return
	}
	v, ok := f.Value.(*WaitValue)
	if !ok {
		return
	}
	check, run := c.Args, c.RunE
	var rest []string
	c.Args = func(c *cobra.Command, args []string) error {
		if v.next >= 0 && v.next < len(args) {
			rest = slices.Delete(slices.Clone(args), v.next, v.next+1)
			if limit, err := time.ParseDuration(args[v.next]); err == nil && limit >= 0 && check(c, rest) == nil {
				v.limit = limit
				return nil
			}
		}
		rest = args
		return check(c, rest)
	}
	c.RunE = func(c *cobra.Command, _ []string) error {
		if v.byDefault && !f.Changed && OnTerminal(c) {
			v.limit = v.Default
		}
		return run(c, rest)
	}
}

// PollInterval is the time between two questions of a command that waits.
const PollInterval = 200 * time.Millisecond

// ErrUnverifiable means that the caller may not read the state that a command waits for.
var ErrUnverifiable = errors.New("its end cannot be verified")

// Await calls pending until that returns an empty text, and shows each new text as progress. An error of
// pending ends the wait; [errUnverifiable] is only a warning unless the user gave --wait.
func Await(c *cobra.Command, limit time.Duration, pending func(context.Context) (string, error)) error {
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
			Progress(c, "waiting: %s", text)
		}
		select {
		case <-ctx.Done():
		case <-time.After(PollInterval):
		}
	}
}

// PauseFor returns after d, or when ctx ends.
func PauseFor(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
