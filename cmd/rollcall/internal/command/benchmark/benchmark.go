package benchmark

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/bench"
	"rollcall/cmd/rollcall/internal/cli"
)

// Command returns the command bench. It has none of the common options: its --server takes tokens.
func Command(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	cfg := bench.DefaultConfig()
	quiet := false
	c := cli.Plain(cli.Spec{
		Name:  "bench",
		Args:  []cli.Arg{cli.WordArg("SCENARIO", cli.NamesOf(bench.Scenarios(), func(s bench.Scenario) string { return s.Name })...)},
		Short: "Measure a server under load",
		Long: "Measure a server under load. It can be any server with the Nacos protocols.\n" +
			"Use a test server: persistent instances remain, and so does the history of the configurations in the\n" +
			"group ROLLCALL_BENCH, which counts against the server's limits. A failed run may leave those configurations too.\n\n" + scenarios(),
		Example: `  rollcall bench register
  rollcall bench fanout --instances 50 --server n1:8848`,
		Run: func(c *cobra.Command, args []string) error {
			if err := t.CheckOutput(); err != nil {
				return err
			}
			cfg.Scenario, cfg.Servers, cfg.Beside = args[0], splitAtCommas(cfg.Servers), splitAtCommas(cfg.Beside)
			if !quiet {
				cfg.Progress = env.Err
			}
			if err := cfg.Validate(); err != nil {
				return cli.Usage(err)
			}
			r, err := bench.Run(c.Context(), cfg)
			if err != nil {
				return err
			}
			if err := t.Print(c.OutOrStdout(), r, func(w io.Writer) { printResult(w, r) }); err != nil {
				return err
			}
			return failedCalls(r)
		},
	})
	f := c.Flags()
	// The error of a StringSlice would quote the tokens.
	f.StringArrayVar(&cfg.Servers, "server", cfg.Servers,
		"HTTP `addresses` of the servers, each host, host:port or URL, with TOKEN@ before it to authenticate, separated by commas")
	f.StringArrayVar(&cfg.Beside, "beside", nil, "HTTP `addresses` of other servers to compare with, each measured in turn with the first")
	t.OutputFlag(c, "table, json or yaml")
	f.IntVar(&cfg.Connections, "connections", cfg.Connections, "connections, distributed over the servers")
	f.IntVar(&cfg.Workers, "workers", cfg.Workers, "concurrent calls on each gRPC connection")
	f.IntVar(&cfg.Instances, "instances", cfg.Instances, "instances of the service; scenario fill: instances in total")
	f.IntVar(&cfg.Subscribers, "subscribers", cfg.Subscribers, "subscribers (scenarios fanout, rollout and config-notify) or subscriptions (scenario fill)")
	f.IntVar(&cfg.Slow, "slow", cfg.Slow, "additional subscribers of scenario fanout that read nothing")
	f.IntVar(&cfg.Rate, "rate", cfg.Rate, "calls per second in total; 0: unlimited")
	f.DurationVar(&cfg.Duration, "duration", cfg.Duration, "duration of the measurement")
	f.DurationVar(&cfg.WarmUp, "warm-up", cfg.WarmUp, "duration of the load before the measurement")
	f.IntVar(&cfg.PID, "pid", cfg.PID, "process id of the server on this machine, to measure its CPU time and memory")
	f.IntSliceVar(&cfg.BesidePIDs, "beside-pid", nil, "process ids of the servers of --beside, in their order")
	f.BoolVar(&cfg.Limits, "limits", cfg.Limits, "also measure the same calls at a bare server, and show the ratio")
	f.BoolVar(&quiet, "quiet", quiet, "do not show the progress on standard error")
	return c
}

func splitAtCommas(lists []string) []string {
	return strings.FieldsFunc(strings.Join(lists, ","), func(r rune) bool { return r == ',' })
}

// Limit returns the hidden command that bench starts as a child process.
func Limit(env *cli.Env) *cobra.Command {
	return cli.Plain(cli.Spec{
		Name:   bench.LimitCommand,
		Args:   []cli.Arg{{Name: "KIND"}},
		Short:  "Run the bare server for --limits of bench",
		Hidden: true,
		Run:    func(_ *cobra.Command, args []string) error { return bench.ServeLimit(args[0], env.In, env.Out) },
	})
}

func scenarios() string {
	var text strings.Builder
	text.WriteString("Scenarios:\n")
	for _, s := range bench.Scenarios() {
		_, _ = fmt.Fprintf(&text, "  %-15s %s\n", s.Name, s.Does)
	}
	return text.String()
}

// allResults returns the result of each measured server.
func allResults(r *bench.Result) []*bench.Result {
	all := append([]*bench.Result{r}, r.Beside...)
	if r.Limit != nil {
		all = append(all, r.Limit)
	}
	return all
}

// failedCalls returns an error for the first server at which calls have failed.
func failedCalls(r *bench.Result) error {
	for _, x := range allResults(r) {
		if x.Errors > 0 {
			return fmt.Errorf("%d calls failed at %s, such as: %s", x.Errors, strings.Join(x.Servers, ","), x.Error)
		}
	}
	return nil
}

func printResult(w io.Writer, r *bench.Result) {
	row := func(format string, args ...any) { cli.Printf(w, format+"\n", args...) }
	all := allResults(r)
	name := func(x *bench.Result) string {
		if x == r.Limit {
			return x.Scenario
		}
		return strings.Join(x.Servers, ",")
	}
	row("%s AT\tCALLS\tERRORS\tPER SECOND", strings.ToUpper(r.Scenario))
	for _, x := range all {
		row("%s\t%d\t%d\t%.0f", name(x), x.Calls, x.Errors, x.Rate)
	}
	row("")
	row("TIME (ms)\tMEAN\tP50\tP90\tP99\tP99.9\tMAX")
	for _, x := range all {
		for _, t := range x.Times {
			what := t.What
			if len(all) > 1 {
				what += " at " + name(x)
			}
			row("%s\t%.2f\t%.2f\t%.2f\t%.2f\t%.2f\t%.2f", what, t.Mean, t.P50, t.P90, t.P99, t.P999, t.Max)
		}
	}
	row("")
	for _, x := range r.Beside {
		if x.Ratio > 0 {
			row("ratio to %s\t%.2f", name(x), x.Ratio)
		}
	}
	if r.Ratio > 0 {
		row("ratio to the bare server\t%.2f", r.Ratio)
	}
	switch compared := r.Limit != nil && r.Pushes > 0; {
	case r.CPURatio > 0:
		row("CPU time relative to the bare server\t%.2f", r.CPURatio)
	case compared && r.RSS == 0:
		row("CPU time relative to the bare server\tunknown without --pid")
	case compared:
		row("CPU time relative to the bare server\ttoo small to measure: raise --duration")
	}
	if r.Syncs > 0 {
		row("syncs of 4 KB on this disk\t%.0f per second", r.Syncs)
	}
	for _, x := range all {
		count, unit := x.Calls, "call"
		if x.Pushes > 0 {
			count, unit = x.Pushes, "push"
		}
		if x.PushBytes > 0 {
			row("%s sent\t%d pushes of %d bytes, %d on the network", name(x), x.Pushes, x.PushBytes, x.WireBytes)
		}
		if x.RSS > 0 && count > 0 {
			row("%s used\t%.2f cores, %.1f µs per %s, %d MB", name(x), x.CPU, x.CPU*x.Seconds*1e6/float64(count), unit, x.RSS>>20)
		}
		if x.Calls+x.Errors == 0 {
			row("nothing measured at %s\tno call ended in time: raise --duration", name(x))
		}
		if x.Error != "" {
			row("an error of %s\t%s", name(x), x.Error)
		}
	}
}
