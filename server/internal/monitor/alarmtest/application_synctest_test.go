package alarmtest

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/gray"
	"rollcall/server/internal/monitor/callers"
)

// application is a service with its processes. It reads a configuration of its own name, and a shared one.
type application struct {
	*week
	key         naming.ServiceKey
	rand        *rand.Rand
	job         bool
	deregisters bool // otherwise its processes are killed
	http        bool // it sends heartbeats; otherwise it has two gRPC connections
	inPlace     bool // a deployment keeps its addresses

	running   []process // the oldest first
	busy      bool      // it is in a scene
	incidents []*incident
	bad       []int64 // versions of its configuration
}

type process struct {
	instance          *naming.Registration
	publisher, reader string
}

// version is the newest publication of a configuration.
type version struct {
	number int64
	at     time.Time
}

func sharedConfig() naming.ServiceKey {
	return naming.ServiceKey{Namespace: "prod", Group: naming.DefaultGroup, Name: "common"}
}

// Sessions implements callers.FrontEnd.
func (w *week) Sessions() iter.Seq[callers.Session] {
	return func(yield func(callers.Session) bool) {
		w.sessions.Range(func(_, s any) bool { return yield(s.(callers.Session)) })
	}
}

// Subscribers returns a gateway that subscribes to every service.
func (w *week) Subscribers(k naming.ServiceKey) []push.Subscription {
	if _, gone := w.uncalled.Load(k); gone {
		return nil
	}
	return []push.Subscription{{Client: push.Client{ID: "gateway"}}}
}

func (*week) Polls(naming.ServiceKey) ([]push.Poll, bool) { return nil, false }

// wait lets the other scenes run for a random number of seconds.
func (a *application) wait(least, most int) {
	d := time.Duration(least)*time.Second + time.Duration(a.rand.Int64N(int64(most-least)*int64(time.Second)+1))
	a.mu.Unlock()
	defer a.mu.Lock()
	time.Sleep(d)
}

func (a *application) write(p process, cause consistency.Cause, instances ...*naming.Registration) {
	if len(instances) == 0 {
		a.beating.Delete(p.publisher)
	}
	a.check(a.store.Publish(a.t.Context(), consistency.Publication{
		Service: a.key, Publisher: p.publisher, Instances: instances, Cause: cause,
	}))
}

func (a *application) connect(ip string, publishes ...naming.ServiceKey) (id string) {
	a.sequence++
	id = fmt.Sprint(a.sequence)
	a.sessions.Store(id, callers.Session{
		Client: push.Client{ID: id, IP: ip}, Since: time.Now(), Publishes: func() []naming.ServiceKey { return publishes },
	})
	return id
}

// start starts a process at an address, or at a new one if that is empty.
func (a *application) start(ip string) {
	if a.sequence++; ip == "" {
		ip = fmt.Sprintf("127.%d.%d.%d", a.sequence>>16, a.sequence>>8&255, a.sequence&255)
	}
	p := process{instance: new(naming.NewRegistration(ip, 80)), publisher: ip + ":80"}
	if a.http {
		a.beating.Store(p.publisher, true)
	} else {
		p.publisher, p.reader = a.connect(ip, a.key), a.connect(ip)
	}
	a.read(p, a.key)
	a.read(p, sharedConfig())
	a.write(p, consistency.CauseNone, p.instance)
	a.running = append(a.running, p)
}

func (a *application) read(p process, config naming.ServiceKey) {
	v := a.versions[config]
	a.readers.Sent(config, v.number, v.at, gray.Client{ID: p.reader, Address: p.instance.IP})
}

// end ends the oldest processes, and returns their addresses.
func (a *application) end(count int, cause consistency.Cause) (ips []string) {
	ended := a.running[:count]
	a.running = a.running[count:]
	for _, p := range ended {
		ips = append(ips, p.instance.IP)
		for _, id := range []string{p.publisher, p.reader} {
			if s, open := a.sessions.LoadAndDelete(id); open && cause != consistency.CauseNodeLost {
				a.readers.Closed(s.(callers.Session))
			}
		}
		switch {
		case cause == consistency.CauseNodeLost:
			a.unlessBack(p, 45*time.Second, cause)
		case cause == killed && a.http:
			unhealthy := p.instance.With(func(i *naming.Registration) { i.Healthy = false })
			a.unlessBack(p, 15*time.Second, consistency.CauseHeartbeatExpired, unhealthy)
			a.unlessBack(p, 30*time.Second, consistency.CauseHeartbeatExpired)
		default:
			a.write(p, cause)
		}
	}
	return ips
}

// The ways in which a process ends.
const (
	killed  = consistency.CauseConnectionClosed
	orderly = consistency.CauseClient
)

// unlessBack writes what a node concludes from the silence of a process.
func (a *application) unlessBack(
	p process, after time.Duration, cause consistency.Cause, instances ...*naming.Registration,
) {
	a.after(after, func() {
		if !slices.ContainsFunc(a.running, func(o process) bool { return o.publisher == p.publisher }) {
			a.write(p, cause, instances...)
		}
	})
}

// stop ends processes as the application usually does.
func (a *application) stop(count int) (ips []string) {
	if a.deregisters {
		return a.end(count, orderly)
	}
	return a.end(count, killed)
}

func (a *application) resize(size int) {
	for len(a.running) < size {
		a.start("")
	}
	a.stop(len(a.running) - size)
}

// publish changes a configuration, and sends it to the processes of some applications.
func (w *week) publish(k naming.ServiceKey, readers ...*application) int64 {
	v := version{w.versions[k].number + 1, time.Now()}
	w.versions[k] = v
	_, err := w.configs.Set(w.t.Context(), k, appconfig.Config{Content: fmt.Sprint(v.number)}, appconfig.Write{})
	w.check(err)
	w.history.Published(api.Event{
		Kind: api.EventConfigChanged, Namespace: k.Namespace, Group: k.Group, DataID: k.Name, Version: v.number, Time: v.at,
	})
	for _, a := range readers {
		for _, p := range a.running {
			a.read(p, k)
		}
	}
	return v.number
}
