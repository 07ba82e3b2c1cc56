package appconfig

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/naming"
)

// writeOptions has the options of each command that changes one configuration.
type writeOptions struct {
	tool     *cli.Tool
	note     string
	ifNumber int64
	discard  int64
	dryRun   bool
	propose  bool
}

func (w *writeOptions) flags(c *cobra.Command) {
	w.noteFlags(c)
	versionFlag(w.tool, c, &w.ifNumber, "if-number", "fail unless this is the live version; 0: unless there is none")
	c.Flags().BoolVar(&w.dryRun, "dry-run", false, "check everything, and change nothing")
}

// noteFlags adds --note and --propose.
func (w *writeOptions) noteFlags(c *cobra.Command) {
	c.Flags().StringVar(&w.note, "note", "", "reason for the change, which the history shows")
	proposeFlag(w.tool, c, &w.propose)
}

func (w *writeOptions) options(c *cobra.Command) api.ConfigWrite {
	return api.ConfigWrite{
		Note: w.note, DryRun: w.dryRun, Propose: w.propose, Discard: w.discard, IfNumber: cli.ChangedFlag(c, "if-number", w.ifNumber),
	}
}

// report prints the result of a change. done is the verb: published, rolled back or removed.
func (w *writeOptions) report(c *cobra.Command, cl *admin.Client, done string, k naming.ServiceKey, r api.ConfigChanged) error {
	r.ConfigName = api.ConfigNameOf(k)
	text := done + " " + configText(k)
	if r.Origin != 0 {
		text += fmt.Sprint(" to version ", r.Origin)
	}
	switch {
	case !r.Changed:
		text = fmt.Sprintf("nothing changed: %s is published already as version %d", configText(k), r.Number)
	case r.Proposal != "":
		done = "proposed"
	case r.DryRun && w.propose:
		text = "dry run: would have proposed a change of " + configText(k)
	case r.DryRun:
		text = "dry run: would have " + text
	case r.Origin != 0:
		text += fmt.Sprint(", published as version ", r.Number)
	case r.Number != 0 && done != "removed":
		text += fmt.Sprint(" as version ", r.Number)
	}
	fields := struct {
		Result string `json:"result"`
		api.ConfigChanged
	}{done, r}
	var err error
	if r.Proposal != "" {
		err = reportProposed(w.tool, c, cl, api.Proposal{ID: r.Proposal, Namespace: k.Namespace, Size: 1}, fields)
	} else {
		err = printWithoutProposal(w.tool, c, fields, func(w io.Writer) { cli.Printf(w, "%s\n", text) })
	}
	mentionReleases(c, k, r.Gray)
	if r.ApprovalRequired {
		mentionApproval(c, k.Namespace)
	}
	return err
}
