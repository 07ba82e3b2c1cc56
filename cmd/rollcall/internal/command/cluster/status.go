package cluster

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

const (
	statusInterval = 250 * time.Millisecond // between two requests of --wait
	statusTimeout  = 5 * time.Second        // of one of them
)

// Status returns the command status.
func Status(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	var wait *time.Duration
	c := t.Top(cli.Spec{
		Name:  "status",
		Short: "Is everything all right? Show problems with their fixes, and the state of the nodes",
		Long: `Show the problems of the cluster and its services, worst first, each with its fix. Below them are
the nodes, and how many failures they can tolerate. -o wide adds the namespaces and services that use the most memory.
The command needs no quorum. The exit code is 1 if there is a problem; a notice leaves it at 0.
Without the role monitor, it shows only the problems of the services and configurations that you may see.

With --wait it returns as soon as the cluster is safe: every member is up, ready, up to date and has
its vote, and the voters reach each other's Raft ports. Then the exit code is 0, also with warnings
such as unhealthy instances or mixed versions. Run it between the steps of a restart, an upgrade or
a replacement. It keeps asking while the server restarts.`,
		Example: `  rollcall status
  systemctl restart rollcall && rollcall status --wait 2m`,
		Options:  cli.Output,
		Commands: []*cobra.Command{newStatusMute(t)},
		Run: func(c *cobra.Command, _ []string) error {
			if *wait > 0 {
				return awaitSafety(t, c, *wait)
			}
			s, err := clusterStatus(c.Context(), t)
			if err == nil {
				err = printStatus(t, c, s)
			}
			if err == nil && s.SummaryMessage != nil && s.SummaryMessage.Code == "summary.nothing-visible" {
				err = errors.New("nothing was checked: ask an administrator whether your roles name the right namespace")
			}
			if n := len(s.Problems); err == nil && n > 0 {
				err = fmt.Errorf("%s, the worst is %s", cli.Counted(n, "problem"), s.Problems[0].Code)
			}
			return err
		},
	})
	wait = cli.WaitFlagUntil(c, 5*time.Minute, "the cluster is safe")
	t.Watchable(c, "nodes")
	return c
}

// clusterStatus reads the token for each call, because a node makes a new one at its start.
func clusterStatus(ctx context.Context, t *cli.Tool) (api.Overview, error) {
	cl, err := t.Client()
	if err != nil {
		return api.Overview{}, err
	}
	return cl.Call(ctx, endpoint.GetOverview, nil, nil)
}

// awaitSafety asks until the cluster is safe in two answers in a row.
func awaitSafety(t *cli.Tool, c *cobra.Command, limit time.Duration) error {
	if _, err := t.Admin(t.Server); err != nil { // a mistake in the options
		return err
	}
	var safeSince, refusedSince time.Time
	var reported string
	for deadline := time.Now().Add(limit); ; {
		asked := time.Now()
		ctx, cancel := context.WithTimeout(c.Context(), statusTimeout)
		s, err := clusterStatus(ctx, t)
		cancel()
		_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
		lasting := admin.Lasting(err) || untrusted || errors.Is(err, http.ErrSchemeMismatch)
		safeSince, refusedSince = heldSince(safeSince, asked, s.Safe), heldSince(refusedSince, asked, lasting)
		reason := s.Summary
		if err != nil {
			reason = err.Error()
		}
		switch {
		case s.Partial:
			return errors.New("--wait needs the state of the cluster, which you may not see: ask an administrator for the role monitor")
		case s.Safe && asked.Sub(safeSince) >= statusInterval:
			return printStatus(t, c, s)
		case s.Safe:
		case lasting && asked.Sub(refusedSince) >= statusTimeout:
			return err // not at once: a node that starts may not know the login yet
		case time.Now().After(deadline) && err != nil:
			return fmt.Errorf("the state of the cluster is unknown after %s: %w", cli.ShortDuration(limit), err)
		case time.Now().After(deadline):
			err := fmt.Errorf("the cluster is not safe after %s: do not stop another node", cli.ShortDuration(limit))
			return errors.Join(printStatus(t, c, s), err)
		case reason != reported && lasting: // also in a script
			reported = reason
			c.PrintErrln("waiting:", reason)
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

func printStatus(t *cli.Tool, c *cobra.Command, s api.Overview) error {
	codes := cli.NamesOf(s.Problems, func(p api.Problem) string { return string(p.Code) })
	return t.PrintList(c, s, codes, func(w io.Writer) {
		cli.Printf(w, "%s\n", s.Summary)
		listed := slices.Concat(s.Problems, s.Notices)
		if len(listed) > 0 {
			cli.Printf(w, "\n")
		}
		t.PrintProblems(w, listed)
		if s.Partial {
			return
		}
		statusNodes(t, w, s)
		n := s.Counts
		cli.Printf(w, "\n%s in %s, %s, %s, %s\n",
			cli.Counted(n.Services, "service"), cli.Counted(n.Namespaces, "namespace"),
			cli.Counted(n.Instances, "instance"), cli.Counted(n.Connections, "gRPC connection"), cli.Counted(n.Subscriptions, "subscription"))
		if len(s.Missing) > 0 {
			cli.Printf(w, "Subscriptions and health checks of %s are not counted.\n", strings.Join(s.Missing, ", "))
		}
		if t.Wide() {
			statusUsage(w, s)
		}
	})
}

func statusNodes(t *cli.Tool, w io.Writer, o api.Overview) {
	cli.Printf(w, "\n")
	cli.Table[api.NodeState]{
		{Header: "NODE", Cell: func(n api.NodeState) any { return n.Name }},
		{Header: "ADDRESS", Cell: func(n api.NodeState) any { return cmp.Or(n.Address, "-") }},
		{Header: "STATE", Cell: func(n api.NodeState) any { return statusState(n, o.Problems) }},
		{Header: "ROLE", Cell: func(n api.NodeState) any { return statusRole(n) }},
		{Header: "CONNECTIONS", Cell: func(n api.NodeState) any { return n.Connections }},
		{Header: "VERSION", Cell: func(n api.NodeState) any { return cmp.Or(n.Version, "-") }},
		{Header: "GRPC", Wide: true, Cell: func(n api.NodeState) any { return cmp.Or(n.GRPCAddress, "-") }},
		{Header: "INDEX", Wide: true, Cell: func(n api.NodeState) any { return known(n, n.LastIndex) }},
		{Header: "LAG", Wide: true, Cell: func(n api.NodeState) any { return known(n, n.Lag) }},
	}.Write(w, t.Wide(), o.Nodes)
	switch {
	case len(o.Problems) > 0 && o.Problems[0].Severity == api.SeverityFailing && o.Problems[0].Code != api.ProblemUndecryptable:
	case len(o.Nodes) == 1:
		cli.Printf(w, "This is the only node.\n")
	case o.MayFail == 0:
		cli.Printf(w, "The cluster would lose its quorum if another voting node failed.\n")
	default:
		cli.Printf(w, "The cluster can tolerate the failure of %s.\n", cli.Counted(o.MayFail, "more voting node"))
	}
}

// statusState returns the worst problem of a node in one word.
func statusState(n api.NodeState, problems []api.Problem) string {
	if !n.Answers() {
		return "down"
	}
	for _, p := range problems {
		describesNode := p.Code != api.ProblemDeadVoter && p.Code != api.ProblemLocalSwitch && p.Code != "token-expiry"
		if p.Node == n.Name && describesNode {
			return strings.TrimPrefix(string(p.Code), "node-")
		}
	}
	if n.Draining {
		return "draining"
	}
	return "ready"
}

func statusRole(n api.NodeState) string {
	switch {
	case !n.Answers():
		return "-"
	case !n.Voter:
		return n.Role + ", no vote"
	}
	return n.Role
}

func statusUsage(w io.Writer, o api.Overview) {
	if len(o.Namespaces) > 0 {
		cli.Printf(w, "\n")
		cli.Table[api.Namespace]{
			{Header: "LARGEST NAMESPACES", Cell: func(u api.Namespace) any { return u.ID }},
			{Header: "SERVICES", Cell: func(u api.Namespace) any { return u.Services }},
			{Header: "INSTANCES", Cell: func(u api.Namespace) any { return u.Instances }},
			{Header: "METADATA", Cell: func(u api.Namespace) any { return metadataSize(u.MetadataBytes) }},
		}.Write(w, false, o.Namespaces)
	}
	if len(o.Services) > 0 {
		cli.Printf(w, "\n")
		cli.Table[api.ServiceUsage]{
			{Header: "LARGEST SERVICES", Cell: func(u api.ServiceUsage) any { return u.Service }},
			{Header: "NAMESPACE", Cell: func(u api.ServiceUsage) any { return u.Namespace }},
			{Header: "GROUP", Cell: func(u api.ServiceUsage) any { return u.Group }},
			{Header: "INSTANCES", Cell: func(u api.ServiceUsage) any { return u.Instances }},
			{Header: "METADATA", Cell: func(u api.ServiceUsage) any { return metadataSize(u.MetadataBytes) }},
		}.Write(w, false, o.Services)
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
