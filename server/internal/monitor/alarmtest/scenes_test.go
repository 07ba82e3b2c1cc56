package alarmtest

import (
	"slices"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/service/refused"
)

// scene is something that happens to one application.
type scene struct {
	name    string
	perWeek float64
	fits    func(*application) bool
	play    func(*application)
}

func inProduction(a *application) bool { return a.key.Namespace == "prod" && !a.job }
func isOrderly(a *application) bool    { return inProduction(a) && a.deregisters }
func isKilled(a *application) bool     { return inProduction(a) && !a.deregisters }
func isJob(a *application) bool        { return a.job }
func isLaptop(a *application) bool     { return a.key.Namespace == "dev" }

// ordinaryLife has the scenes for which every warning is false.
func ordinaryLife() []scene {
	return []scene{
		{"rolling deployment", 300, inProduction, (*application).deploy},
		{"deployment after a publication", 60, inProduction, func(a *application) {
			a.publish(a.key, a)
			a.wait(5, 120)
			a.deploy()
		}},
		{"autoscaling", 600, inProduction, func(a *application) { a.resize(2 + a.rand.IntN(9)) }},
		{"blue-green, then one instance fewer", 30, inProduction, func(a *application) {
			size := len(a.running)
			a.resize(2 * size)
			a.wait(60, 600)
			a.end(size, killed)
			a.wait(70, 600)
			a.resize(max(size-1, 2))
		}},
		{"run of a muted job", 200, isJob, func(a *application) {
			a.resize(1)
			a.wait(10, 600)
			a.resize(0)
		}},
		{"work on a laptop", 100, isLaptop, func(a *application) {
			ip := ""
			for range 1 + a.rand.IntN(5) {
				a.start(ip)
				a.wait(30, 300)
				if a.rand.IntN(4) == 0 {
					a.publish(a.key, a)
					a.wait(1, 30)
				}
				ip = a.stop(1)[0]
				a.wait(5, 60)
			}
		}},
		{"retirement of a service that keeps a caller", 0.5, inProduction, func(a *application) {
			a.resize(0)
			a.wait(600, 600)
			a.check(a.reporter.Dismiss(a.t.Context(), a.key))
			a.wait(7200, 7200)
			a.resize(2) // another service takes its name
		}},
		{"harmless publication", 200, inProduction, func(a *application) { a.publish(a.key, a) }},
		{"harmless shared publication", 10, inProduction, func(a *application) { a.publish(sharedConfig(), a.apps...) }},
		{"single bad request", 10, inProduction, func(a *application) {
			_, err := naming.ParsePort("99999")
			refused.Registration{Service: a.key, From: "127.0.0.1:1"}.Report(a.log, err, func(naming.ServiceKey) error { return nil })
		}},
	}
}

// deploy replaces a quarter of the processes at a time, as Kubernetes does by default.
func (a *application) deploy() {
	size := len(a.running)
	for batch := range slices.Chunk(slices.Clone(a.running), (size+3)/4) {
		if a.inPlace {
			a.stop(len(batch))
			a.wait(10, 120)
			for _, p := range batch {
				a.start(p.instance.IP)
			}
		} else {
			a.wait(10, 120)
			a.resize(size + len(batch))
			a.wait(1, 10)
			a.resize(size)
		}
	}
}

// incidents has the scenes that must reach the chat. Each calls begin when its time starts to count.
func incidents() []scene {
	lose := func(count int, cause consistency.Cause) func(*application) {
		return func(a *application) {
			a.publishFault(4)
			a.begin()
			a.end(count, cause)
			a.wait(180, 900)
		}
	}
	return []scene{
		{"publication: 3 of 4 crash, never deregistered", 2, isKilled, lose(3, killed)},
		{"publication: 2 of 3 restart, deregistering", 2, isOrderly, func(a *application) {
			a.publishFault(3)
			a.begin()
			for range 5 {
				a.restart(2, orderly, 10, 40)
				a.wait(20, 35)
			}
		}},
		{"publication: 3 of 4 deregister", 1, isOrderly, lose(3, orderly)},
		{"publication: 2 of 4 crash", 1, inProduction, lose(2, killed)},
		{"publication: 3 of 4 crash, two with their node", 0.25, isOrderly, func(a *application) {
			a.publishFault(4)
			a.begin()
			a.end(1, killed)
			a.end(2, consistency.CauseNodeLost)
			a.wait(180, 900)
		}},
		{"publication: all crash", 2, inProduction, lose(4, killed)},
		{"publication: 3 of 4 crash, later the last", 1, isOrderly, func(a *application) {
			lose(3, killed)(a)
			a.end(1, killed)
			a.wait(180, 900)
		}},
		{"publication: all crash, later their caller", 0.5, inProduction, func(a *application) {
			lose(4, killed)(a)
			a.uncalled.Store(a.key, true)
			defer a.uncalled.Delete(a.key)
			a.wait(300, 900)
		}},
		{"publication: crash loop of all", 1, inProduction, func(a *application) {
			a.publishFault(2)
			a.begin()
			for delay := 10; delay < 400; delay *= 2 { // as in Kubernetes
				a.restart(2, killed, delay+10, delay+30)
				a.wait(2, 20)
			}
		}},
		{"3 of 4 crash, for up to two hours", 2, isOrderly, func(a *application) {
			a.settle(4)
			a.begin()
			a.end(3, killed)
			a.wait(180, 7200)
		}},
		{"slow bleed, from the loss of the majority", 1, isOrderly, func(a *application) {
			a.settle(5)
			for range 2 {
				a.end(1, killed)
				a.wait(60, 600)
			}
			a.begin()
			a.end(1, killed)
			a.wait(180, 900)
		}},
		{"crash loop of one, from its third restart", 1, inProduction, func(a *application) {
			a.settle(3)
			for delay := 10; delay < 400; delay *= 2 {
				a.restart(1, killed, delay+25, delay+45)
				if delay == 40 {
					a.begin()
				}
				a.wait(2, 180)
			}
		}},
	}
}

// settle brings the application to a size, and lets it run for a while.
func (a *application) settle(size int) {
	a.resize(size)
	a.wait(120, 1800)
}

func (a *application) publishFault(size int) {
	a.settle(size)
	a.bad = append(a.bad, a.publish(a.key, a))
	a.wait(1, 30)
}

// restart ends the newest processes, and starts them again at their addresses after some seconds.
func (a *application) restart(count int, cause consistency.Cause, least, most int) {
	slices.Reverse(a.running)
	ips := a.end(count, cause)
	a.wait(least, most)
	for _, ip := range ips {
		a.start(ip)
	}
}
