package demo

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"go.yaml.in/yaml/v4"

	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/protocol/clienthook"
	"rollcall/naming"
)

// callTimeout limits a call between services, unless a configuration sets another time.
const callTimeout = 15 * time.Second

// instance is one instance of a service of the shop. It answers with the name of the last instance in the chain of calls.
type instance struct {
	name    string
	broken  bool
	callee  *client.Picker // nil: it calls no service
	timeout atomic.Int64   // a time.Duration
}

// runInstance serves until ctx ends, and prints its address to out once it is registered. After an error the
// process exits without deregistering, as in any crash.
func runInstance(ctx context.Context, self child, out io.Writer) error {
	starting, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	fromHost := clienthook.With(starting, &clienthook.Hooks{Address: self.Host})
	registry, err := connect(fromHost, self.Service, self.Servers, slog.Default())
	if err != nil {
		return err
	}
	i := &instance{name: self.Name, broken: self.Broken}
	crashed := make(chan error, 1)
	i.timeout.Store(int64(callTimeout))
	if self.Service == orders {
		if err := i.watchConfig(starting, registry, crashed); err != nil {
			return err
		}
	}
	if self.Callee != "" {
		if i.callee, err = registry.Picker(starting, naming.ServiceKey{Name: self.Callee}, ""); err != nil {
			return err
		}
	}

	listener, err := new(net.ListenConfig).Listen(starting, "tcp", cli.HostPort(loopback, self.Port))
	if err != nil {
		return err
	}
	web := &http.Server{Handler: i, ReadHeaderTimeout: callTimeout}
	go func() { crashed <- web.Serve(listener) }()
	listed := naming.NewInstance(loopback, listener.Addr().(*net.TCPAddr).Port)
	listed.Metadata = map[string]string{"name": self.Name}
	if err := registry.Register(starting, naming.ServiceKey{Name: self.Service}, listed); err != nil {
		return err
	}
	cli.Printf(out, "%s\n", listener.Addr())

	select {
	case err := <-crashed:
		return err
	case <-ctx.Done():
	}
	stopping, cancel := context.WithTimeout(context.WithoutCancel(ctx), startTimeout)
	defer cancel()
	if err := registry.Drain(stopping); err != nil {
		slog.Info("callers may still send requests", "err", err)
	}
	if err := web.Shutdown(stopping); err != nil {
		return err
	}
	return registry.Close()
}

// connect returns a client of the demo's cluster. It keeps no files.
func connect(ctx context.Context, app string, servers []string, log *slog.Logger) (*client.Client, error) {
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.App, cfg.Logger = servers, app, log
	return client.New(ctx, cfg)
}

// watchConfig applies the configuration now and after each change. It sends the error of a bad change to crashed.
func (i *instance) watchConfig(ctx context.Context, registry *client.Client, crashed chan<- error) error {
	watch, err := registry.WatchConfig(ctx, client.ConfigKey{DataID: configID}, func(a client.AppConfig) {
		if err := i.configure(a.Content); err != nil {
			crashed <- err
		}
	})
	if err != nil {
		return err
	}
	return i.configure(watch.Current().Content)
}

func (i *instance) configure(content string) error {
	var config struct{ Timeout string }
	if err := yaml.Unmarshal([]byte(content), &config); err != nil {
		return fmt.Errorf("%s must be YAML such as `timeout: 10s`", configID)
	}
	timeout, err := time.ParseDuration(config.Timeout)
	if err != nil {
		return fmt.Errorf("timeout %q is not a duration", config.Timeout)
	}
	i.timeout.Store(int64(timeout))
	return nil
}

// ServeHTTP implements http.Handler.
func (i *instance) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if i.broken {
		http.Error(w, "this release is broken", http.StatusInternalServerError)
		return
	}
	answer := i.name
	if i.callee != nil {
		var err error
		if answer, err = call(r.Context(), i.callee, time.Duration(i.timeout.Load())); err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
	}
	_, _ = io.WriteString(w, answer)
}

// call sends one request to one instance of a service, and returns its answer.
func call(ctx context.Context, service *client.Picker, timeout time.Duration) (string, error) {
	target, err := service.Pick()
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	// net/http may repeat a GET by itself, but not a POST.
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+cli.HostPort(target.IP, target.Port), http.NoBody)
	if err != nil {
		return "", err
	}
	response, err := http.DefaultClient.Do(request) // it uses no proxy for a loopback address
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", response.Status, answer)
	}
	return string(answer), err
}
