package render

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"rollcall/client"
	"rollcall/internal/protocol/clienthook"
	"rollcall/internal/system/pause"
	"rollcall/naming"
)

// gracePeriod is how long providers may take to register again at a server that has lost them.
const gracePeriod = 5 * time.Second

// inputs has the subscriptions of a renderer. Only the goroutine of the rounds calls its methods.
type inputs struct {
	cfg     Config
	log     *slog.Logger
	changed chan struct{} // capacity 1

	client   *client.Client // nil until an input is needed
	hooks    clienthook.Client
	services map[naming.ServiceKey]*service
	configs  map[naming.ServiceKey]*config
	listings map[naming.ServiceKey]*listing // by pattern
	known    map[naming.ServiceKey]bool     // see names.go
	reported bool                           // the node may know of a fault
}

// latest has the newest value of an input.
type latest[T any] struct {
	ready chan struct{} // closed with the first value
	close func()        // ends the subscription

	mu    sync.Mutex
	value T
}

type service struct {
	latest[client.Service]
	held []*naming.Instance // that the program may have, sorted
	// hasDependencies is set once the nodes have been told which parts of the list the file uses.
	hasDependencies bool
}

type listing struct {
	latest[[]naming.ServiceKey]
	hasMatched bool     // it has had a service, in any round
	stored     []string // the last answer to inputs.storedServices
}

type config struct {
	latest[client.AppConfig]
	applied string // checksum of the content that the program has accepted; empty: none
}

func newInputs(cfg Config, previous sources, log *slog.Logger) *inputs {
	return &inputs{
		cfg: cfg, log: log, changed: make(chan struct{}, 1),
		services: make(map[naming.ServiceKey]*service), configs: make(map[naming.ServiceKey]*config),
		listings: make(map[naming.ServiceKey]*listing), known: previous.known(),
	}
}

// store records a value. It signals all but the first, for which a round is waiting.
func (l *latest[T]) store(value T, changed chan<- struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.value = value
	select {
	case <-l.ready:
	default:
		close(l.ready)
		return
	}
	select {
	case changed <- struct{}{}:
	default:
	}
}

func (l *latest[T]) end() { l.close() }

// use calls fn with the newest value. The callback with the next value does not return before fn does.
func (l *latest[T]) use(fn func(T)) {
	<-l.ready // the server has answered, so the callback is due
	l.mu.Lock()
	defer l.mu.Unlock()
	fn(l.value)
}

// service returns the input of a service. It subscribes if necessary, and waits for the server's answer.
func (in *inputs) service(ctx context.Context, key naming.ServiceKey) (*service, error) {
	if s := in.services[key]; s != nil {
		return s, nil
	}
	if err := in.connect(ctx); err != nil {
		return nil, err
	}
	s := new(service)
	s.ready = make(chan struct{})
	subscription, err := in.client.Subscribe(ctx, key, naming.Filter{}, func(c client.Change) { s.store(c.Service, in.changed) })
	if err != nil {
		return nil, err
	}
	s.close, in.services[key] = subscription.Close, s
	return s, nil
}

// config is [inputs.service] for a configuration.
func (in *inputs) config(ctx context.Context, key naming.ServiceKey) (*config, error) {
	if c := in.configs[key]; c != nil {
		return c, nil
	}
	if err := in.connect(ctx); err != nil {
		return nil, err
	}
	c := new(config)
	c.ready = make(chan struct{})
	name := client.ConfigKey{Group: key.Group, DataID: key.Name}
	watch, err := in.client.WatchConfig(ctx, name, func(a client.AppConfig) { c.store(a, in.changed) })
	if err != nil {
		return nil, err
	}
	c.close, in.configs[key] = watch.Close, c
	return c, nil
}

// listing is [inputs.service] for the names of the services that match a pattern.
func (in *inputs) listing(ctx context.Context, pattern naming.ServiceKey) (*listing, error) {
	if l := in.listings[pattern]; l != nil {
		return l, nil
	}
	if err := in.connect(ctx); err != nil {
		return nil, err
	}
	l := new(listing)
	l.ready = make(chan struct{})
	store := func(c client.ServicesChange) { l.store(c.Services, in.changed) }
	watch, err := in.client.Watch(ctx, pattern.Group, pattern.Name, store)
	if err != nil {
		return nil, err
	}
	select {
	case <-l.ready: // the names follow the answer, in several messages
	case <-ctx.Done():
		watch.Close()
		return nil, context.Cause(ctx)
	}
	l.close = watch.Close
	in.listings[pattern] = l
	return l, nil
}

// connect starts the client unless it runs. The client then reconnects by itself.
func (in *inputs) connect(ctx context.Context) (err error) {
	if in.client != nil {
		return nil
	}
	cfg := in.cfg.Client
	cfg.App, cfg.Logger = "render:"+filepath.Base(in.cfg.Target), in.log
	cfg.GracePeriod, cfg.ConnectWait = gracePeriod, 0
	cfg.Token, cfg.TokenFile, err = in.awaitToken(ctx)
	if err != nil {
		return err
	}
	hooks := &clienthook.Hooks{
		Abilities: map[string]bool{clienthook.RenderRequest: true}, Deferred: true, GraceForUnseenOnly: true, NewToken: in.newToken,
		Role: roleOf(in.cfg.Target),
	}
	in.client, err = client.New(clienthook.With(context.WithoutCancel(ctx), hooks), cfg)
	if err != nil {
		return permanentError{err}
	}
	in.hooks = hooks.Client
	return nil
}

// roleOf identifies a file. Its base name does not: the renderer of another proxy would count as the successor of one
// that has stopped, and a drain would end while the first proxy still has the instance.
func roleOf(target string) string {
	host, _ := os.Hostname()        // containers can share an address and a path
	path, _ := filepath.Abs(target) // the file has been opened
	return fmt.Sprintf("%x", sha256.Sum256([]byte(host+" "+path)))[:16]
}

// awaitToken calls [Config].Token until it succeeds: the nodes may start later than this process.
func (in *inputs) awaitToken(ctx context.Context) (token, file string, err error) {
	for {
		token, file, err = in.cfg.Token(ctx)
		if err == nil {
			return token, file, nil
		}
		if ctx.Err() == nil {
			in.log.Warn("connection failed", "err", err) //nolint:forbidigo // a renderer has no conditions
		}
		if !pause.For(ctx, in.cfg.Client.BackoffMax/2) {
			return "", "", fmt.Errorf("%w (%w)", context.Cause(ctx), err)
		}
	}
}

// newToken replaces a refused token, such as the operator's token after a restart of the node.
func (in *inputs) newToken(ctx context.Context) (string, error) {
	token, _, err := in.cfg.Token(ctx)
	if err == nil && token == "" {
		err = errors.New("there is no token")
	}
	return token, err
}

// offline reports whether the inputs are from a connection that has ended.
func (in *inputs) offline() bool { return in.hooks.Outdated() != nil }

// unsubscribe ends all subscriptions at the server, so that no wait expects this process to return.
func (in *inputs) unsubscribe(ctx context.Context) {
	if in.client == nil {
		return
	}
	in.view().dropUnused()
	ctx, cancel := context.WithTimeout(ctx, in.cfg.Client.CallTimeout)
	defer cancel()
	in.hooks.Flush(ctx)
}

func (in *inputs) close() {
	if in.client != nil {
		_ = in.client.Close() // it has no registrations, and its callbacks do not block
	}
}
