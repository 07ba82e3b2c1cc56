package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
)

const (
	statusInterval = 250 * time.Millisecond // between two questions of --wait
	statusTimeout  = 5 * time.Second        // of one of them
	// earlierStateAge is how long a node of an earlier release shows a stopped peer as ready.
	earlierStateAge = 3 * time.Second
)

func Status(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	c := &cobra.Command{
		Use:   "status",
		Short: "Is everything all right? Show problems with their remedies, and what uses the most memory",
		Long: `Show the problems of the cluster and its services, worst first, each with its remedy. Below them are
the nodes, how many more of them may fail, and the namespaces and services that use the most memory.
The command needs no quorum. The exit code is 1 if there is a problem; a notice leaves it at 0.

With --wait it returns as soon as the cluster is safe: every member is up, ready, up to date and has
its vote. Then the exit code is 0, also with warnings such as unhealthy instances or mixed versions.
Run it between the steps of a restart, an upgrade or a replacement. It keeps asking while the server
restarts.`,
		Example: `  rollcall status
  systemctl restart rollcall && rollcall status --wait 2m`,
		Args: cobra.NoArgs,
	}
	t.Flags(c)
	t.ReadFlags(c)
	wait := cli.WaitFlag(c, 5*time.Minute)
	c.Flags().Lookup("wait").Usage = "wait until the cluster is safe, at most this long"
	c.RunE = func(c *cobra.Command, _ []string) error {
		if *wait > 0 {
			return awaitSafety(t, c, *wait)
		}
		s, err := clusterStatus(t, c.Context())
		if err == nil {
			err = printStatus(t, c, s)
		}
		if n := len(s.Problems); err == nil && n > 0 {
			err = fmt.Errorf("%s, the worst is %s", cli.Counted(n, "problem"), s.Problems[0].Code)
		}
		return err
	}
	t.Watchable(c, "nodes")
	return c
}

// status is an overview, which lacks services and counts unless it is complete.
type status struct {
	api.Overview
	complete bool
}

// status reads the token for each call, because a node makes a new one at its start.
func clusterStatus(t *cli.Tool, ctx context.Context) (s status, err error) {
	cl, err := t.Client()
	if err == nil {
		s.Overview, s.complete, err = cl.Overview(ctx)
	}
	return s, err
}

// awaitSafety asks until the cluster is safe in two answers in a row.
func awaitSafety(t *cli.Tool, c *cobra.Command, limit time.Duration) error {
	if err := t.Check(); err != nil {
		return err
	}
	if _, err := t.Admin(t.Server); err != nil { // a mistake in the options
		return err
	}
	var safeSince, refusedSince time.Time
	var reported string
	for deadline := time.Now().Add(limit); ; {
		asked := time.Now()
		ctx, cancel := context.WithTimeout(c.Context(), statusTimeout)
		s, err := clusterStatus(t, ctx)
		cancel()
		safeSince, refusedSince = heldSince(safeSince, asked, s.Safe), heldSince(refusedSince, asked, client.Lasting(err))
		hold, reason := statusInterval, s.Summary
		if !s.complete {
			hold = earlierStateAge
		}
		if err != nil {
			reason = err.Error()
		}
		switch {
		case s.Safe && asked.Sub(safeSince) >= hold:
			return printStatus(t, c, s)
		case s.Safe:
		case err != nil && client.Lasting(err) && asked.Sub(refusedSince) >= statusTimeout: // a node that starts may not know the login yet
			return err
		case time.Now().After(deadline) && err != nil:
			return fmt.Errorf("the state of the cluster is unknown after %s: %w", cli.ShortDuration(limit), err)
		case time.Now().After(deadline):
			return errors.Join(printStatus(t, c, s), fmt.Errorf("the cluster is not safe after %s: do not stop another node", cli.ShortDuration(limit)))
		case reason != reported:
			reported = reason
			t.Progress(c, "waiting: %s", reason)
		}
		select {
		case <-c.Context().Done():
			return errors.New("interrupted before the cluster was safe")
		case <-time.After(statusInterval):
		}
	}
}

// heldSince returns since when a condition has held without a break; zero: it does not hold.
func heldSince(since, now time.Time, holds bool) time.Time {
	switch {
	case !holds:
		return time.Time{}
	case since.IsZero():
		return now
	}
	return since
}

func printStatus(t *cli.Tool, c *cobra.Command, s status) error {
	codes := cli.NamesOf(s.Problems, func(p api.Problem) string { return string(p.Code) })
	return t.PrintList(c, s.Overview, codes, func(w io.Writer) {
		cli.Printf(w, "%s\n", s.Summary)
		listed := slices.Concat(s.Problems, s.Notices)
		if len(listed) > 0 {
			cli.Printf(w, "\n")
		}
		for _, p := range listed {
			cli.Printf(w, "%s\t%s\t%s\n\t\t-> %s\n", p.Severity, p.Code, p.Text, p.Remedy)
		}
		statusNodes(t, w, s.Overview)
		if !s.complete {
			cli.Printf(w, "\nThe server runs an earlier release, which reports only on nodes.\n")
			return
		}
		n := s.Counts
		cli.Printf(w, "\n%s, %s, %s, %s, %s\n", cli.Counted(n.Namespaces, "namespace"), cli.Counted(n.Services, "service"), cli.Counted(n.Instances, "instance"),
			cli.Counted(n.Connections, "gRPC connection"), cli.Counted(n.Subscriptions, "subscription"))
		if len(s.Missing) > 0 {
			cli.Printf(w, "Subscriptions and health checks of %s are not counted.\n", strings.Join(s.Missing, ", "))
		}
		statusUsage(w, s.Overview)
	})
}

func statusNodes(t *cli.Tool, w io.Writer, o api.Overview) {
	cli.Printf(w, "\nNODE\tADDRESS\tSTATE\tROLE\tCONNECTIONS\tVERSION")
	if t.Wide() {
		cli.Printf(w, "\tGRPC\tINDEX\tLAG")
	}
	for _, n := range o.Nodes {
		state, role := "ready", n.Role
		for _, p := range o.Problems {
			if p.Node == n.Name && n.Answers() && p.Code != api.ProblemDeadVoter && p.Code != api.ProblemLocalSwitch {
				state = strings.TrimPrefix(string(p.Code), "node-")
				break
			}
		}
		switch {
		case !n.Answers():
			state, role = "down", "-"
		case !n.Voter:
			role += ", no vote"
		}
		cli.Printf(w, "\n%s\t%s\t%s\t%s\t%d\t%s", n.Name, dashIfEmpty(n.Address), state, role, n.Connections, dashIfEmpty(n.Version))
		if t.Wide() {
			cli.Printf(w, "\t%s\t%s\t%s", dashIfEmpty(n.GRPCAddress), known(n, n.LastIndex), known(n, n.Lag))
		}
	}
	switch {
	case len(o.Problems) > 0 && o.Problems[0].Severity == api.SeverityFailing && o.Problems[0].Code != api.ProblemUndecryptable:
		cli.Printf(w, "\n")
	case len(o.Nodes) == 1:
		cli.Printf(w, "\nThis is the only node.\n")
	case o.MayFail == 0:
		cli.Printf(w, "\nNo more voting nodes may fail: the quorum would be lost.\n")
	default:
		cli.Printf(w, "\n%s may fail.\n", cli.Counted(o.MayFail, "more voting node"))
	}
}

func statusUsage(w io.Writer, o api.Overview) {
	if len(o.Namespaces) > 0 {
		cli.Printf(w, "\nLARGEST NAMESPACES\tSERVICES\tINSTANCES\tMETADATA\n")
	}
	for _, u := range o.Namespaces {
		cli.Printf(w, "%s\t%d\t%d\t%s\n", u.ID, u.Services, u.Instances, metadataSize(u.MetadataBytes))
	}
	if len(o.Services) > 0 {
		cli.Printf(w, "\nLARGEST SERVICES\tNAMESPACE\tGROUP\tINSTANCES\tMETADATA\n")
	}
	for _, u := range o.Services {
		cli.Printf(w, "%s\t%s\t%s\t%d\t%s\n", u.Service, u.Namespace, u.Group, u.Instances, metadataSize(u.MetadataBytes))
	}
}

func metadataSize(bytes int) string {
	switch {
	case bytes >= 1<<20:
		return fmt.Sprintf("%.1f MB", float64(bytes)/(1<<20))
	case bytes >= 1<<10:
		return fmt.Sprintf("%.1f KB", float64(bytes)/(1<<10))
	}
	return fmt.Sprintf("%d B", bytes)
}

func dashIfEmpty(text string) string {
	if text == "" {
		return "-"
	}
	return text
}
