//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// The names of the servers, in results.json and in the tables.
const (
	rollcall     = "Rollcall"
	unchecked    = "Rollcall, syntax check off"
	rnacos       = "r-nacos"
	nacos        = "Nacos"
	nacosNoDelay = "Nacos, push delay 0"
)

// startTime is the time limit for the start of a server.
const startTime = 3 * time.Minute

// server is a process that this command starts, or the address of a running one.
type server struct {
	name    string
	addr    string
	program string   // empty: the server is already running
	args    []string // the process runs in its data directory
	env     []string
	setUp   []string // arguments of program that follow the start

	dir    string
	cmd    *exec.Cmd // nil: not started
	exited chan struct{}
}

// servers returns the servers of the options. Those that it can start are not running yet.
func servers(o options) ([]*server, error) {
	all := []*server{rollcallAt(rollcall, o.rollcall, 18848), rollcallAt(unchecked, o.rollcall, 18858)}
	all[1].setUp = []string{"appconfig", "syntax", "off", "-n", "public", "--server", all[1].addr, "--data-dir", "data"}
	if o.nacosNoDelay == "" && isFile(o.nacos) {
		o.nacosNoDelay = o.nacos
	}
	for _, p := range []struct {
		name, given string
		process     func(file string) *server
	}{
		{rnacos, o.rnacos, func(binary string) *server { return rnacosAt(binary, 18868) }},
		{nacos, o.nacos, func(jar string) *server { return nacosAt(nacos, jar, 18878) }},
		{nacosNoDelay, o.nacosNoDelay, func(jar string) *server {
			return nacosAt(nacosNoDelay, jar, 18888, "-Dnacos.naming.push.pushTaskDelay=0")
		}},
	} {
		_, port, _ := net.SplitHostPort(p.given)
		_, notAnAddress := strconv.ParseUint(port, 10, 16)
		switch {
		case p.given == "":
		case isFile(p.given):
			file, err := filepath.Abs(p.given)
			if err != nil {
				return nil, err
			}
			all = append(all, p.process(file))
		case notAnAddress == nil:
			all = append(all, &server{name: p.name, addr: p.given})
		default:
			return nil, fmt.Errorf("%s is %q: it must be a file that exists, or host:port", p.name, p.given)
		}
	}
	return all, nil
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

func loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

func rollcallAt(name, binary string, port int) *server {
	return &server{
		name: name, addr: loopback(port), program: binary,
		args: []string{"server", "--bind", "127.0.0.1", "--port", strconv.Itoa(port), "--data-dir", "data"},
	}
}

func rnacosAt(binary string, port int) *server {
	return &server{name: rnacos, addr: loopback(port), program: binary, env: []string{
		"RNACOS_SDK_HOST=127.0.0.1", "RNACOS_CONSOLE_HOST=127.0.0.1", "RNACOS_HTTP_PORT=" + strconv.Itoa(port), "RNACOS_DATA_DIR=data",
		"RUST_LOG=warn", // by default it logs each HTTP request
	}}
}

func nacosAt(name, jar string, port int, properties ...string) *server {
	return &server{name: name, addr: loopback(port), program: "java", args: slices.Concat(properties, []string{
		"-Xmx2g", "-Dnacos.standalone=true", "-Dnacos.home=.", "-Duser.home=.", "-Dnacos.inetutils.ip-address=127.0.0.1",
		"--add-opens=java.base/java.lang=ALL-UNNAMED", "--add-opens=java.base/java.util=ALL-UNNAMED",
		"-jar", jar, "--server.address=127.0.0.1", "--server.port=" + strconv.Itoa(port), "--server.tomcat.accesslog.enabled=false",
	})}
}

// start starts a new process without data, and waits until the server is ready.
func (s *server) start(ctx context.Context) (err error) {
	if s.program == "" {
		if err := s.ready(ctx); err != nil {
			return fmt.Errorf("%s at %s is not ready: %w", s.name, s.addr, err)
		}
		return nil
	}
	s.stop()
	port := int(netip.MustParseAddrPort(s.addr).Port())
	for _, addr := range []string{s.addr, loopback(port + 1000)} { // HTTP and gRPC
		l, err := new(net.ListenConfig).Listen(ctx, "tcp", addr)
		if err != nil {
			return fmt.Errorf("%s needs the address %s: %w", s.name, addr, err)
		}
		_ = l.Close()
	}
	if s.dir, err = os.MkdirTemp("", "benchtables-"); err != nil {
		return err
	}
	err = s.launch(ctx)
	if s.name == rnacos && strings.Contains(s.output(), "panicked") { // its first start in a directory may lose a thread
		s.kill()
		err = s.launch(ctx)
	}
	if err != nil {
		return fmt.Errorf("start %s: %w%s", s.name, err, s.output())
	}
	if s.setUp != nil {
		if out, err := s.command(ctx, s.setUp).CombinedOutput(); err != nil {
			return fmt.Errorf("set up %s: %w: %s", s.name, err, out)
		}
	}
	return nil
}

var errExited = errors.New("the process has exited")

// output returns the end of what the process has printed, for an error.
func (s *server) output() string {
	if s.cmd == nil {
		return ""
	}
	out, _ := os.ReadFile(filepath.Join(s.dir, "output"))
	return "\nThe output of " + s.name + " ends with:\n" + string(out[max(0, len(out)-2000):])
}

func (s *server) hasExited() bool {
	select {
	case <-s.exited:
		return true
	default:
		return false
	}
}

// command returns the server's program without the user's settings, which could change what is measured.
func (s *server) command(ctx context.Context, args []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, s.program, args...)
	cmd.Dir, cmd.Env = s.dir, append([]string{"HOME=" + s.dir}, s.env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd
}

func (s *server) launch(ctx context.Context) error {
	output, err := os.Create(filepath.Join(s.dir, "output"))
	if err != nil {
		return err
	}
	cmd, exited := s.command(ctx, s.args), make(chan struct{})
	cmd.Stdout, cmd.Stderr = output, output
	if err := cmd.Start(); err != nil {
		return errors.Join(err, output.Close())
	}
	s.cmd, s.exited = cmd, exited
	go func() {
		if err := cmd.Wait(); err != nil {
			_, _ = fmt.Fprintln(output, err) // the exit status
		}
		_ = output.Close()
		close(exited)
	}()
	for limit := time.After(startTime); ; {
		select {
		case <-exited:
			return errExited
		case <-limit:
			return fmt.Errorf("it is not ready after %v: %w", startTime, err)
		case <-time.After(time.Second):
		}
		if err = s.ready(ctx); err == nil {
			return nil
		}
	}
}

func (s *server) kill() {
	if s.cmd != nil {
		_ = s.cmd.Process.Kill()
		<-s.exited
	}
}

// stop kills the process and removes its data.
func (s *server) stop() {
	s.kill()
	if s.dir != "" {
		_ = os.RemoveAll(s.dir)
	}
	s.cmd, s.dir = nil, ""
}

func (s *server) ready(ctx context.Context) error {
	var answer struct{ Status string }
	if err := s.get(ctx, "/nacos/v1/ns/operator/metrics", &answer); err != nil {
		return err
	}
	if answer.Status != "UP" {
		return fmt.Errorf("its status is %q", answer.Status)
	}
	return nil
}

// version returns the version of a running server, or "" if it reports none.
func (s *server) version(ctx context.Context) string {
	if s.program != "" && s.program != "java" {
		out, _ := s.command(ctx, []string{"--version"}).Output()
		return strings.TrimSpace(strings.TrimPrefix(string(out), "rnacos"))
	}
	var state struct{ Version string }
	_ = s.get(ctx, "/nacos/v1/console/server/state", &state)
	return state.Version
}

func (s *server) get(ctx context.Context, path string, answer any) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+s.addr+path, http.NoBody)
	if err != nil {
		return err
	}
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("GET %s: %s", path, response.Status)
	}
	return json.NewDecoder(response.Body).Decode(answer)
}
