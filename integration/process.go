package integration

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing/synctest"

	"rollcall/internal/testing/program"
	"rollcall/internal/testing/simulation"
)

// process is one run of a node.
type process struct {
	cmd    *exec.Cmd // nil in a simulation
	signal func(os.Signal) error
	exited chan struct{}
	code   int // valid when exited is closed
}

// execute starts the node as a process of the system.
func (n *Node) execute(args []string) (_ *process, err error) {
	path := n.Program
	if path == "" {
		path, err = Binary()
	}
	if err != nil {
		return nil, err
	}
	if n.Netns != "" { // ip becomes the process that it starts
		args = append([]string{"netns", "exec", n.Netns, path}, args...)
		path = "ip"
	}
	cmd := exec.CommandContext(context.Background(), path, args...)
	cmd.Env = append(CleanEnv(), n.Env...)
	cmd.Stdout, cmd.Stderr = &n.log, &n.log
	cmd.SysProcAttr = ChildAttr()
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start the node: %w", err)
	}
	p := &process{cmd: cmd, signal: cmd.Process.Signal, exited: make(chan struct{})}
	go func() {
		_ = cmd.Wait()
		p.code = cmd.ProcessState.ExitCode()
		close(p.exited)
	}()
	return p, nil
}

// simulate starts the node in this process.
//
// Goroutines cannot be killed. So SIGKILL takes the network, the data directory and the output away from the node,
// which then shuts down unnoticed. For that, each run reaches its data through a symbolic link of its own.
func (n *Node) simulate(args []string) (*process, error) {
	if n.Program != "" {
		return nil, errors.New("a simulation cannot run another build")
	}
	if err := os.MkdirAll(n.dataDir, 0o700); err != nil {
		return nil, err
	}
	home, err := os.MkdirTemp("", "run-")
	if err != nil {
		return nil, err
	}
	link := filepath.Join(home, "data")
	if err := os.Symlink(n.dataDir, link); err != nil {
		return nil, err
	}
	args[slices.Index(args, "--data-dir")+1] = link

	p := &process{exited: make(chan struct{})}
	var once sync.Once
	host := n.Host
	port := n.Port
	exit := func(code int) {
		once.Do(func() {
			simulation.Current().Crash(host, portsOf(port)...)
			p.code = code
			close(p.exited)
		})
	}
	ctx, terminate := context.WithCancel(context.Background())
	out := outputUntil{&n.log, p.exited}
	go func() { exit(program.Run(ctx, program.Call{Args: args, Env: n.Env, Home: home, Out: out, Err: out})) }()
	p.signal = func(sig os.Signal) error {
		switch sig {
		case syscall.SIGSTOP:
			simulation.Current().Freeze(host, portsOf(port)...)
			return nil
		case syscall.SIGCONT:
			simulation.Current().Thaw(host, portsOf(port)...)
			return nil
		case syscall.SIGTERM:
			terminate()
			return nil
		case syscall.SIGKILL:
			defer terminate()
			defer exit(-1)
			synctest.Wait() // nothing writes while the files are copied
			return detach(link, n.dataDir)
		}
		return fmt.Errorf("a simulated node cannot get the signal %q", sig)
	}
	return p, nil
}

// detach replaces a directory with a copy. The link to it, and all open files, stay with the original.
func detach(link, dir string) error {
	if err := errors.Join(os.Remove(link), os.Rename(dir, link)); err != nil {
		return err
	}
	return filepath.Walk(link, func(path string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		to := dir + strings.TrimPrefix(path, link)
		if info.IsDir() {
			return os.Mkdir(to, info.Mode().Perm())
		}
		content, err := os.ReadFile(path)
		return errors.Join(err, os.WriteFile(to, content, info.Mode().Perm()))
	})
}

// outputUntil discards what is written after the end of a run.
type outputUntil struct {
	to  io.Writer
	end <-chan struct{}
}

func (o outputUntil) Write(b []byte) (int, error) {
	select {
	case <-o.end:
		return len(b), nil
	default:
		return o.to.Write(b)
	}
}
