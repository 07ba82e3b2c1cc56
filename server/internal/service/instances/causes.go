package instances

import (
	"slices"
	"time"

	"rollcall/api"
	"rollcall/naming"
)

const (
	maxCauses   = 3
	maxExamined = 100 // unhealthy instances of one service
)

// Causes returns the first different reasons why instances of a service are unhealthy. It asks no other node, so it
// does not know the times of heartbeats.
func (d *Directory) Causes(svc naming.ServiceKey) (causes []*api.Message) {
	s, _ := d.registry.Service(svc)
	var texts []string
	examined := 0
	for n, effective := range s.Effective() {
		if effective.Healthy || effective.Starting || s.OverrideOf(effective).Drain() != nil {
			continue
		}
		i := describe(&s, s.Instances[n], effective, naming.Fallback{})
		var process string
		if i.Ephemeral {
			process = d.addPublisher(svc, &i)
		}
		cause := d.explain(svc, &i, process, time.Now())
		if !slices.Contains(texts, i.Health.Text) {
			texts, causes = append(texts, i.Health.Text), append(causes, cause)
		}
		examined++
		if len(causes) == maxCauses || examined == maxExamined {
			break
		}
	}
	return causes
}
