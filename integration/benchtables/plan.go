//go:build linux

package main

import (
	"context"
	"slices"
	"syscall"
)

// measurement is a scenario, and the figures that it gives.
type measurement struct {
	probed bool // it needs the settings of [server.probing]

	table, name string
	servers     []string // that take part
	figures     []figure
	run         scenario

	single bool // it measures one node
	remote bool // it needs no processes, so a server that is given by its addresses takes part
	cold   bool // it comes before any warm-up
	breaks bool // it ends a node, so it has no warm-up and the cluster is of no further use
	once   bool // it takes minutes, and timeouts decide its result
}

// at returns the name that the flag -only matches.
func (m measurement) at(s *server) string { return m.name + " at " + s.name }

// scenario returns a value for each figure. With an error, it may return those that are valid, and NaN for the others.
type scenario func(context.Context, *cluster) ([]float64, error)

// figure is a row of a table.
type figure struct {
	label string // also its key in results.json
	unit  string
}

// The units that need special treatment.
const (
	cpuTime   = "µs"
	perSecond = ""      // more is better
	count     = "count" // a whole number, shown without a unit
)

// plan returns all measurements, in the order of the tables.
func plan() []measurement { return slices.Concat(clusterPlan(), nodePlan()) }

// clusterPlan returns the measurements of three nodes, in the order in which they run in a server's turn.
func clusterPlan() []measurement {
	defaults := []string{rollcall, previous, rnacos, nacos}
	tuned := []string{rollcall, previous, rnacos, nacosTuned}
	memory := func(name string, run scenario) measurement {
		return measurement{
			table: "memory", name: name, servers: defaults, run: run, cold: true, figures: []figure{{name, "MB"}},
		}
	}
	pushes := func(name string, run scenario) measurement {
		return measurement{
			table: "pushes", name: name, servers: append(defaults, nacosTuned), run: run, remote: true,
			figures: []figure{{name + ": p50", "ms"}, {name + ": p99", "ms"}},
		}
	}
	requests := func(name string, run scenario) measurement {
		return measurement{
			table: "requests", name: name, servers: defaults, run: run, figures: []figure{{name + ": CPU time", cpuTime}},
		}
	}
	failure := func(name string, signal syscall.Signal) measurement {
		return measurement{
			table: "failures", name: name, servers: tuned, run: failNode(signal), breaks: true, once: true,
			figures: []figure{
				{name + ": living instances lost", count},
				{name + ": until all living instances are listed", "s"},
				{name + ": until no dead instance is listed", "s"},
			},
		}
	}
	return []measurement{
		memory("private memory without instances", emptyMemory),
		memory("private memory with 20,000 Spring instances", memoryWith(springFleet)),
		memory("private memory with 50,000 Dubbo instances", memoryWith(dubboFleet)),
		pushes("push to another node", pushAcross),
		pushes("push in a rolling deployment", rollingDeployment),
		requests("registration, gRPC", registerGRPC(springFleet)),
		requests("registration of Dubbo, gRPC", registerGRPC(dubboFleet)),
		requests("query, gRPC", queryGRPC),
		requests("persistent write, HTTP", writePersistent),
		requests("heartbeat, HTTP", heartbeat),
		requests("registration, HTTP", registerHTTP),
		{table: "failures", name: "leader killed", servers: tuned, run: killLeader, breaks: true, figures: []figure{
			{"leader killed: until the next write", "s"},
		}},
		failure("node killed", syscall.SIGKILL),
		failure("node paused", syscall.SIGSTOP),
	}
}

// nodePlan returns the measurements of a single node. Their names are arguments of `rollcall bench`.
func nodePlan() []measurement {
	const turn = " --warm-up 1s --duration 2s"
	of := func(args string, values func(report) []float64, figures ...figure) measurement {
		return measurement{
			table: "configurations", name: args, servers: []string{rollcall, previous, rnacos, nacos},
			figures: figures, single: true, remote: true,
			run: func(ctx context.Context, c *cluster) ([]float64, error) { return c.bench(ctx, args, values) },
		}
	}
	calls := func(name, what string) measurement {
		return of(name+turn, func(r report) []float64 { return []float64{r.microseconds() / r.Calls, r.Rate} },
			figure{what + ": CPU time", cpuTime}, figure{what + ": per second", perSecond})
	}
	publish := calls("config-publish", "configuration publication")
	publish.servers = append(publish.servers, unchecked)
	return []measurement{
		publish,
		calls("config-read", "configuration read"),
		of("config-notify --subscribers 500"+turn,
			func(r report) []float64 { return []float64{r.microseconds() / r.Pushes, r.Times[0].P50} },
			figure{"change to 500 listeners: CPU time for each", cpuTime},
			figure{"change to 500 listeners: until all have read it", "ms"}),
		of("config-start --connections 5000", func(r report) []float64 { return []float64{r.Seconds} },
			figure{"start of 5,000 clients at once, with 20 configurations each", "s"}),
	}
}
