//go:build linux

package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"
)

// The names of the servers, in results.json and in the tables.
const (
	rollcall   = "Rollcall"
	unchecked  = "Rollcall, syntax check off"
	previous   = "Rollcall, last release"
	rnacos     = "r-nacos"
	nacos      = "Nacos"
	nacosTuned = "Nacos, tuned"
)

// The distances of other ports from a node's HTTP port.
const (
	grpcOffset   = 1000
	gossipOffset = -1001 // of Rollcall
	raftOffset   = -1000 // of Nacos
)

// server is a program with its settings, or the addresses of nodes that are already running.
type server struct {
	name    string
	addrs   []string
	program string // empty: it has addrs
	jvm     bool
	port    int    // of the first node
	cpu     string // that all nodes share; empty: they may use any

	// settings returns the arguments and the environment of node k. It runs in a directory of its own.
	settings func(ports []int, k int) (args, env []string)
	// prepare and setUp are arguments of the program, which runs with them before and after the nodes start.
	prepare, setUp []string
	// joinsFirst is true if the first node must be ready before the others start.
	joinsFirst bool
	// leads reports whether a node is the leader for configurations.
	leads func(context.Context, *node) (bool, error)
	// termPath and termField locate the Raft term of configurations.
	termPath, termField string
}

func (s *server) term(ctx context.Context, n *node) (int64, error) {
	answer, err := n.get(ctx, s.termPath, nil)
	term := gjson.GetBytes(answer, s.termField)
	if err == nil && !term.Exists() {
		err = fmt.Errorf("%s at %s has no field %s", s.termPath, n.addr(), s.termField)
	}
	return term.Int(), err
}

// isPeer reports whether the server is another one than Rollcall.
func (s *server) isPeer() bool { return s.name != rollcall && s.name != unchecked }

// gives reports whether a figure can be measured. CPU time is known only for the processes of this command.
func (s *server) gives(f figure) bool { return f.unit != cpuTime || s.program != "" }

// startTime returns the time limit for the start of a cluster.
func (s *server) startTime() time.Duration {
	if s.jvm {
		return 5 * time.Minute
	}
	return 30 * time.Second
}

// servers returns the servers of the options.
func servers(o options) ([]*server, error) {
	all := []*server{rollcallAt(rollcall, o.rollcall, 18848), rollcallAt(unchecked, o.rollcall, 18858)}
	all[1].setUp = []string{"appconfig", "syntax", "off", "-n", "public", "--server", loopback(18858), "--data-dir", "data"}
	if isFile(o.nacosNoDelay) {
		return nil, fmt.Errorf("-nacos-no-delay is %q: it must be three addresses; pass a jar with -nacos", o.nacosNoDelay)
	}
	if o.nacosNoDelay == "" && isFile(o.nacos) {
		o.nacosNoDelay = o.nacos
	}
	for _, p := range []struct {
		name, given string
		process     func(file string) *server
	}{
		{previous, o.previous, func(binary string) *server { return rollcallAt(previous, binary, 18838) }},
		{rnacos, o.rnacos, func(binary string) *server { return rnacosAt(binary, 18868) }},
		{nacos, o.nacos, func(jar string) *server { return nacosAt(nacos, jar, 18878) }},
		{nacosTuned, o.nacosNoDelay, func(jar string) *server {
			return nacosAt(nacosTuned, jar, 18888, "-Dnacos.naming.push.pushTaskDelay=0",
				"-Dnacos.core.protocol.distro.data.sync.delayMs=0", "-Dnacos.naming.client.expired.time=30000")
		}},
	} {
		addrs := strings.Split(p.given, ",")
		switch {
		case p.given == "":
		case isFile(p.given):
			file, err := filepath.Abs(p.given)
			if err != nil {
				return nil, err
			}
			all = append(all, p.process(file))
		case slices.ContainsFunc(addrs, func(addr string) bool { return !isAddress(addr) }):
			return nil, fmt.Errorf("%s is %q: it must be a file that exists, or host:port", p.name, p.given)
		case len(addrs) == clusterSize || len(addrs) == 1 && p.name != nacosTuned:
			all = append(all, &server{name: p.name, addrs: addrs, jvm: p.name != rnacos})
		default:
			return nil, fmt.Errorf("%s is %q: a cluster must have three addresses, separated by commas", p.name, p.given)
		}
	}
	return all, nil
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

func isAddress(s string) bool {
	_, port, _ := net.SplitHostPort(s)
	_, err := strconv.ParseUint(port, 10, 16)
	return err == nil
}

func loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

// addressList returns the addresses at a distance from the ports, separated by commas.
func addressList(ports []int, offset int) string {
	var addrs []string
	for _, port := range ports {
		addrs = append(addrs, loopback(port+offset))
	}
	return strings.Join(addrs, ",")
}

func rollcallAt(name, binary string, port int) *server {
	const secret = "../secret"
	return &server{
		name: name, program: binary, port: port, prepare: []string{"secret", "new", "--file", secret},
		termPath: "/rollcall/v1/nodes", termField: "nodes.#(self==true).term",
		settings: func(ports []int, k int) (args, env []string) {
			args = []string{"server", "--bind", "127.0.0.1", "--port", strconv.Itoa(ports[k]), "--data-dir", "data"}
			if len(ports) > 1 {
				args = append(args, "--node", fmt.Sprint("n", k+1), "--secret-file", secret,
					"--bootstrap-expect", strconv.Itoa(len(ports)), "--join", addressList(ports, gossipOffset),
					"--move-rate", "0") // the clients must stay at the nodes that a scenario has chosen
			}
			return args, nil
		},
		leads: func(ctx context.Context, n *node) (bool, error) {
			answer, err := n.get(ctx, "/rollcall/v1/nodes", nil)
			return gjson.GetBytes(answer, "nodes.#(self==true).role").Str == "leader", err
		},
	}
}

func rnacosAt(binary string, port int) *server {
	return &server{
		name: rnacos, program: binary, port: port, joinsFirst: true,
		termPath: "/nacos/v1/raft/metrics", termField: "current_term",
		settings: func(ports []int, k int) (args, env []string) {
			env = []string{
				"RNACOS_SDK_HOST=127.0.0.1", "RNACOS_CONSOLE_HOST=127.0.0.1", "RNACOS_HTTP_PORT=" + strconv.Itoa(ports[k]),
				"RNACOS_DATA_DIR=data", "RNACOS_RAFT_NODE_ID=" + strconv.Itoa(k+1),
				"RUST_LOG=warn", // by default it logs each request
			}
			if k > 0 {
				env = append(env, "RNACOS_RAFT_JOIN_ADDR="+loopback(ports[0]+grpcOffset))
			}
			return nil, env
		},
		leads: func(ctx context.Context, n *node) (bool, error) {
			answer, err := n.get(ctx, "/nacos/v1/raft/metrics", nil)
			return gjson.GetBytes(answer, "state").Str == "Leader", err
		},
	}
}

func nacosAt(name, jar string, port int, properties ...string) *server {
	return &server{
		name: name, program: "java", jvm: true, port: port,
		termPath: "/nacos/v1/core/cluster/self", termField: "data.extendInfo.raftMetaData.metaDataMap.nacos_config.term",
		settings: func(ports []int, k int) (args, env []string) {
			mode := []string{"-Dnacos.standalone=true"}
			if len(ports) > 1 {
				mode = []string{"-DembeddedStorage=true", "-Dnacos.member.list=" + addressList(ports, 0)}
				// A node that starts before its peers would wait 30 s before it asks them for their instances again.
				mode = append(mode, "-Dnacos.core.protocol.distro.data.load.retryDelayMs=1000")
			}
			return slices.Concat(properties, mode, []string{
				"-Xmx2g", "-Dnacos.home=.", "-Duser.home=.", "-Dnacos.inetutils.ip-address=127.0.0.1",
				"--add-opens=java.base/java.lang=ALL-UNNAMED", "--add-opens=java.base/java.util=ALL-UNNAMED",
				"-jar", jar, "--server.address=127.0.0.1", "--server.port=" + strconv.Itoa(ports[k]),
				"--server.tomcat.accesslog.enabled=false",
				"--db.pool.config.connectionTimeout=30000", // as in the distribution; with less, Derby may fail to start
			}), nil
		},
		leads: func(ctx context.Context, n *node) (bool, error) {
			answer, err := n.get(ctx, "/nacos/v1/core/cluster/self", nil)
			leader := gjson.GetBytes(answer, "data.extendInfo.raftMetaData.metaDataMap.nacos_config.leader").Str
			return leader == loopback(n.port+raftOffset), err
		},
	}
}
