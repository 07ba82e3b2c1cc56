package demo

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/system/pause"
)

// supervisor starts the children and restarts them, as systemd or Kubernetes would.
type supervisor struct {
	program string // this binary
	dir     string
	out     *screen
	wg      sync.WaitGroup // of all children and goroutines of the demo
}

// newSupervisor creates the directory of the demo.
func newSupervisor(out *screen) (*supervisor, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find this program: %w", err)
	}
	temp, err := filepath.Abs(os.TempDir())
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(temp, "rollcall-demo-")
	if err != nil {
		return nil, fmt.Errorf("create the directory of the demo: %w; set TMPDIR to a writable directory", err)
	}
	return &supervisor{program: program, dir: dir, out: out}, nil
}

// process is one run of a child.
type process struct {
	child
	cmd       *exec.Cmd
	announced chan struct{} // closed when address is final
	address   string        // that an instance prints once it is registered; empty: it has exited before
	exited    chan struct{}
}

// start starts a child, which is killed when ctx ends. Its log is NAME.log in the directory.
func (s *supervisor) start(ctx context.Context, c child) (*process, error) {
	c.Dir = s.dir
	description, err := json.Marshal(c)
	if err != nil {
		return nil, err
	}
	log, err := os.OpenFile(c.logFile(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	defer func() { _ = log.Close() }() // the child has its own descriptor

	cmd := exec.CommandContext(ctx, s.program, "demo")
	cmd.Args[0] = c.Name // for ps
	cmd.Dir, cmd.Stderr = s.dir, log
	cmd.Env = []string{childVariable + "=" + string(description), "HOME=" + s.dir, "TMPDIR=" + s.dir}
	if _, err := cmd.StdinPipe(); err != nil { // it stays open until the child or this process has exited
		return nil, err
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start %s: %w", c.Name, err)
	}
	p := &process{child: c, cmd: cmd, announced: make(chan struct{}), exited: make(chan struct{})}
	s.wg.Go(func() {
		line, _ := bufio.NewReader(stdout).ReadString('\n')
		p.address = strings.TrimSpace(line)
		close(p.announced)
		_ = cmd.Wait() // ProcessState has the result
		close(p.exited)
	})
	return p, nil
}

// keep restarts a child after each exit, until ctx ends. NAME.pid has its process ID while it runs.
func (s *supervisor) keep(ctx context.Context, p *process, delay time.Duration) error {
	if err := p.writePID(); err != nil {
		return err
	}
	s.wg.Go(func() {
		for {
			<-p.exited
			_ = os.Remove(pidFile(s.dir, p.Name))
			if ctx.Err() != nil {
				return
			}
			if p.Flags != nil || p.address != "" { // the failed starts of an instance would fill the screen
				s.out.print("%s, and will be restarted.", p.end())
			}
			pause.For(ctx, delay)
			next, err := s.start(ctx, p.child)
			if err == nil {
				p, err = next, next.writePID()
			}
			switch {
			case ctx.Err() != nil:
				return
			case err != nil:
				s.out.print("%s is no longer supervised: %v", p.Name, err)
				return
			case p.Flags != nil:
				s.out.print("%s runs again.", p.Name)
			case p.awaitAddress() == nil:
				s.out.print("%s runs again, at %s.", p.Name, p.address)
			}
		}
	})
	return nil
}

func pidFile(dir, name string) string { return filepath.Join(dir, name+".pid") }

func (c child) logFile() string { return filepath.Join(c.Dir, c.Name+".log") }

func (p *process) writePID() error {
	return os.WriteFile(pidFile(p.Dir, p.Name), []byte(strconv.Itoa(p.cmd.Process.Pid)+"\n"), 0o600)
}

// awaitAddress blocks until an instance is registered. It fails if the instance exits before.
func (p *process) awaitAddress() error {
	<-p.announced
	if p.address == "" {
		<-p.exited
		return errors.New(p.end())
	}
	return nil
}

// end says how a process has exited, with its error message if it has failed.
func (p *process) end() string {
	how := p.cmd.ProcessState.String()
	if p.cmd.ProcessState.ExitCode() > 0 {
		log, _ := os.ReadFile(p.logFile())
		lines := strings.Split(strings.TrimSpace(string(log)), "\n")
		how = strings.TrimPrefix(lines[len(lines)-1], cli.ErrorPrefix)
	}
	return fmt.Sprintf("%s has exited (%s)", strings.TrimSpace(p.Name+" "+p.address), how)
}
