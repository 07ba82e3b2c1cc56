package registry

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
)

// UpdateCluster changes the settings of one cluster of an existing service. Metadata that are
// nil do not change, and neither do credentials that are [naming.HiddenPassword].
func (r *Registry) UpdateCluster(ctx context.Context, svc naming.ServiceKey, cluster string, c naming.Cluster, tls naming.TLSChoice) error {
	if err := naming.CheckKey(svc); err != nil {
		return err
	}
	if strings.Contains(cluster, ",") || strings.TrimSpace(cluster) == "" {
		return valueError(naming.FaultParam, naming.RuleCharacters, "cluster", cluster, "it must be the name of one cluster")
	}
	if err := naming.CheckClusters(cluster); err != nil {
		return err
	}
	if err := naming.CheckMetadata(c.Metadata, maxServiceMetadata); err != nil {
		return err
	}
	return r.EditCluster(ctx, svc, cluster, func(stored *naming.Cluster) error {
		checker, err := c.Checker.Unmasked(stored.Checker)
		previous := stored.Checker
		*stored = c
		stored.Checker = checker.WithTLS(tls, previous)
		return err
	})
}

// checkLengths bounds the texts of a checker, in bytes.
func checkLengths(c naming.Checker) error {
	for _, f := range []struct {
		name, text string
		max        int
	}{
		{"headers", c.Headers, 16 << 10},
		{"path", c.Path, 8 << 10},
		{"cmd", c.Command, 8 << 10},
		{"user", c.User, 1 << 10},
		{"pwd", c.Password, 1 << 10},
		{"service", c.Service, 1 << 10},
		{"serverName", c.ServerName, 1 << 10},
	} {
		if len(f.text) > f.max {
			return &naming.InvalidError{
				Fault: naming.FaultValue, Field: "healthChecker", Rule: naming.RuleLength,
				Text: fmt.Sprintf("%s has %d bytes, the limit is %d; shorten it", f.name, len(f.text), f.max),
			}
		}
	}
	return nil
}

// SetHealth sets the health of a persistent instance in a cluster without health checks. It
// refuses all other instances: their health checks or heartbeats decide.
func (r *Registry) SetHealth(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey, healthy bool) error {
	if err := naming.CheckKey(svc); err != nil {
		return err
	}
	return r.router.Decide(ctx, consistency.ServiceScope(svc), func(tx *consistency.Tx) error {
		return r.setHealth(ctx, tx, svc, k, healthy)
	})
}

func (r *Registry) setHealth(
	ctx context.Context, tx *consistency.Tx, svc naming.ServiceKey, k naming.InstanceKey, healthy bool,
) error {
	s, _ := r.router.ServiceAt(svc, k)
	if c := s.Clusters[k.Cluster]; c == nil || c.Checker.Type != naming.CheckNone {
		return instanceError(naming.FaultHealthChecked, naming.RuleConflict, "healthy", svc, k,
			"has a health check in cluster "+k.Cluster+", which decides on health: set the checker of the cluster to NONE first")
	}
	shown := s.Find(k)
	switch {
	case shown == nil:
		return &naming.InvalidError{
			Fault: naming.FaultInstanceUnknown, Field: "ip",
			Text: "instance not found: " + k.Address() + " in cluster " + k.Cluster + " of service " + svc.Grouped() + "; register it first",
		}
	case shown.Ephemeral:
		return instanceError(naming.FaultHealthChecked, naming.RuleReserved, "healthy", svc, k,
			"has "+k.Address()+" as an ephemeral instance, whose client decides on its health: disable it to take it out of traffic")
	}
	verdict, err := json.Marshal(naming.Verdict{Healthy: healthy, SinceMs: time.Now().UnixMilli(), Operator: true})
	if err != nil {
		return err
	}
	if err := tx.Update(ctx, consistency.Update{RecordKey: consistency.VerdictKey(svc, k), Value: verdict}); err != nil {
		return err
	}
	if shown.Healthy != healthy {
		r.log.Info("health changed", "event", naming.HealthWord(healthy), "service", svc.String(), "instance", k.Address(), "cause", consistency.CauseOperator.String())
	}
	return nil
}
