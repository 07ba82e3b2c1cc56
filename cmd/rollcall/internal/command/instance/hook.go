package instance

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
)

// terminationLog is the file whose content kubectl describe pod shows for a container that has ended.
const terminationLog = "/dev/termination-log"

// Hook returns the command hook.
func Hook(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	return t.Top(cli.Spec{
		Name:     "hook",
		Short:    "Let a rollout on Kubernetes wait for the registry",
		Keywords: []string{"kubernetes", "pod"},
		Long: `The lifecycle hooks of an application's pod. With them, a rolling update loses no call, and a bad release
stalls it. See docs/use/deployments.md.

They concern the instances of all namespaces at the addresses of the pod, or at those of the variable POD_IP. A pod in
the network of its host needs --port.`,
		Commands: []*cobra.Command{newInstall(t), newPostStart(t), newPreStop(t)},
	})
}

func newInstall(t *cli.Tool) *cobra.Command {
	return t.Command(cli.Spec{
		Name:    "install",
		Args:    []cli.Arg{cli.PathArg("DIR")},
		Short:   "Copy this program into a volume, as an init container",
		Example: "  rollcall hook install /rollcall-hooks\n  rollcall hook install /opt/shared",
		Offline: true,
		Run: func(_ *cobra.Command, args []string) error {
			self, err := os.Executable()
			if err != nil {
				return err
			}
			program, err := os.ReadFile(self)
			if err != nil {
				return err
			}
			//nolint:gosec // the application runs it, as another user
			return os.WriteFile(filepath.Join(args[0], "rollcall"), program, 0o755)
		},
	})
}

// hookCommand completes the spec of a command that the kubelet runs.
func hookCommand(t *cli.Tool, s cli.Spec, run func(*pod) error) *cobra.Command {
	var ports []int
	s.Run = func(c *cobra.Command, _ []string) error {
		p, err := newPod(t, c, ports)
		if err == nil {
			err = run(p)
		}
		if err != nil {
			explainTermination(c.Name() + ": " + err.Error())
		}
		return err
	}
	c := t.Command(s)
	c.Flags().IntSliceVar(&ports, "port", nil, "only the instances at these ports; a pod with hostNetwork needs it")
	return c
}

// explainTermination writes the termination message, because the event of a failed hook lacks its output. Outside a
// container there is no such file.
func explainTermination(text string) {
	// The kubelet runs pre-stop after a failed post-start, whose message is the cause and must stay.
	if file, err := os.OpenFile(terminationLog, os.O_WRONLY|os.O_APPEND, 0); err == nil {
		const page = "docs/operate/kubernetes.md#when-a-rollout-stalls"
		_, _ = fmt.Fprintf(file, "rollcall hook %s (see %s)\n", text, page) // the exit code is the result
		_ = file.Close()
	}
}

// pod is the subject of a hook.
type pod struct {
	tool    *cli.Tool
	command *cobra.Command
	target  api.DrainTarget // with each address that the pod may register
}

func newPod(t *cli.Tool, c *cobra.Command, ports []int) (*pod, error) {
	ips, err := podIPs(t.Variables["POD_IP"])
	if err != nil {
		return nil, err
	}
	if len(ports) == 0 && slices.Contains(ips, t.Variables["ROLLCALL_HOST_IP"]) {
		return nil, cli.Usagef("the pod shares the address of its host with other pods: add --port to the hook")
	}
	addresses := ips
	if len(ports) > 0 {
		addresses = nil
	}
	for _, port := range ports {
		if port < 1 || port > math.MaxUint16 {
			return nil, cli.Usagef("port is %d: it must be from 1 to %d", port, math.MaxUint16)
		}
		for _, ip := range ips {
			addresses = append(addresses, net.JoinHostPort(ip, strconv.Itoa(port)))
		}
	}
	p := &pod{tool: t, command: c}
	p.target.Address = strings.Join(addresses, ",")
	return p, nil
}

// podIPs returns the addresses in a variable, or else those of the network interfaces.
func podIPs(variable string) (ips []string, _ error) {
	if variable != "" {
		for text := range strings.SplitSeq(variable, ",") {
			ip, err := netip.ParseAddr(strings.TrimSpace(text))
			if err != nil {
				return nil, cli.Usagef("POD_IP is %q: it must be the IP addresses of the pod; correct it, or unset it", variable)
			}
			ips = append(ips, ip.String())
		}
		return ips, nil
	}
	own, err := net.InterfaceAddrs()
	for _, a := range own {
		if network, ok := a.(*net.IPNet); ok && network.IP.IsGlobalUnicast() {
			ips = append(ips, network.IP.String())
		}
	}
	if err == nil && len(ips) == 0 {
		err = errors.New("the pod has no IP address: set POD_IP")
	}
	return ips, err
}

// registered returns a client of a node that answers, and a target with those addresses of the pod that have an
// instance. The target has no address if there is none. A pod with IPv4 and IPv6 usually registers only one of them.
func (p *pod) registered(ctx context.Context) (*admin.Client, api.DrainTarget, error) {
	target := p.target
	cl, err := p.tool.Client()
	if err != nil {
		return nil, target, err
	}
	var used []string
	for address := range strings.SplitSeq(p.target.Address, ",") {
		filter := p.target.InstanceFilter
		filter.Address = address
		found, err := cl.FindInstances(ctx, filter)
		if err != nil && !cli.HasCode(err, api.CodeNotFound) {
			return nil, target, fmt.Errorf("look up %s: %w", address, err)
		}
		if len(found.Items) > 0 {
			used = append(used, address)
		}
	}
	target.Address = strings.Join(used, ",")
	return cl, target, nil
}

// isMistake reports whether an error comes from the settings of the pod, so that no wait ends it.
func isMistake(err error) bool {
	if refusal, ok := errors.AsType[*api.Error](err); ok {
		return refusal.Code != api.CodeUnavailable
	}
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) || admin.Lasting(err)
}
