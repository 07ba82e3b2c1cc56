//go:build linux

package main

// measurement is one command line of `rollcall bench`, and the figures that its result gives.
type measurement struct {
	table   string
	args    string
	variant string // a server that takes part only in this measurement
	fresh   bool   // each run needs a new process
	figures []figure
}

// figure is a row of a table.
type figure struct {
	label string // also its key in results.json
	unit  string // empty: a rate, for which more is better
	value func(result) float64
}

// needsProcess reports whether the figure is unknown for a server that is given by its address.
func (f figure) needsProcess() bool { return f.unit == cpuTime || f.unit == memorySize }

const cpuTime, memorySize = "µs", "MB"

// result is the part of the JSON of `rollcall bench` that the figures need.
type result struct {
	Calls, Pushes, Seconds, Rate, CPU, RSS float64
	Times                                  []struct{ P50, P99 float64 }
}

func cpuPerCall(r result) float64 { return r.CPU * r.Seconds * 1e6 / r.Calls }
func cpuPerPush(r result) float64 { return r.CPU * r.Seconds * 1e6 / r.Pushes }
func rate(r result) float64       { return r.Rate }
func p50(r result) float64        { return r.Times[0].P50 }
func p99(r result) float64        { return r.Times[0].P99 }
func seconds(r result) float64    { return r.Seconds }
func megabytes(r result) float64  { return r.RSS / (1 << 20) }

// plan returns all measurements, in the order in which they run.
func plan() []measurement {
	const turn = " --warm-up 1s --duration 2s"
	calls := func(table, scenario, what, variant string) measurement {
		return measurement{table: table, args: scenario + turn, variant: variant, figures: []figure{
			{what + ": CPU time", cpuTime, cpuPerCall}, {what + ": per second", "", rate},
		}}
	}
	pushes := func(args, what string) measurement {
		return measurement{table: "pushes", args: args, variant: nacosNoDelay, figures: []figure{
			{what + ": p50", "ms", p50}, {what + ": p99", "ms", p99},
		}}
	}
	memory := func(args, what string) measurement {
		return measurement{table: "memory", args: args + " --warm-up 2s --duration 1s", fresh: true, figures: []figure{{what, memorySize, megabytes}}}
	}
	return []measurement{
		calls("requests", "query", "query, gRPC", ""),
		calls("requests", "http-register", "registration, HTTP", ""),
		calls("requests", "list", "query, HTTP", ""),
		calls("requests", "beat", "heartbeat, HTTP", ""),
		pushes("propagation --instances 1 --rate 50"+turn, "push to 1 subscriber"),
		pushes("fanout --instances 50 --subscribers 500 --warm-up 1s --duration 3s", "push to 500 subscribers"),
		pushes("rollout --instances 50 --subscribers 300 --rate 20"+turn, "push in a rolling deployment"),
		calls("configurations", "config-publish", "configuration publication", unchecked),
		calls("configurations", "config-read", "configuration read", ""),
		{table: "configurations", args: "config-notify --subscribers 500" + turn, figures: []figure{
			{"change to 500 listeners: CPU time for each", cpuTime, cpuPerPush}, {"change to 500 listeners: until all have read it", "ms", p50},
		}},
		{table: "configurations", args: "config-start --connections 5000", figures: []figure{
			{"start of 5,000 clients at once, with 20 configurations each", "s", seconds},
		}},
		// r-nacos stays busy for half a minute after these, so only new processes follow.
		calls("requests", "register", "registration, gRPC", ""),
		memory("fill --instances 1 --subscribers 1 --connections 1", "memory with 1 instance"),
		memory("fill --instances 20000 --subscribers 500 --connections 200", "memory with 20,000 instances"),
	}
}
