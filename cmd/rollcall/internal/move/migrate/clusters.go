package migrate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rollcall/internal/protocol/nacos"
	"rollcall/naming"
)

func (c cluster) configured() bool {
	if c.Checker == nil {
		return false
	}
	defaultCheck := len(c.Checker) == 1 && c.Checker["type"] == naming.CheckTCP && c.UseInstancePort
	return !defaultCheck || len(c.Metadata) > 0
}

// syncCluster reconciles the health check and the metadata of a cluster.
func (r *run) syncCluster(ctx context.Context, svc, target service, name string) {
	s := Subject{kindClusters, svc.key.Namespace, svc.key.Grouped() + " cluster " + name}
	want := svc.clusters[name]
	have, shown := target.clusters[name]
	if !want.configured() && !have.configured() || !r.target.rollcall && !r.fitNacos(s, &want) {
		return
	}
	difference := cmp.Or(missing(shown), want.difference(have))
	state := []any{have.Checker, have.Metadata, have.CheckPort, have.UseInstancePort}
	mayBeEdited := have.configured() || shown && target.isDurable()
	protected := mayBeEdited && r.protectLocalChange(svc.key, s, difference, have.configured(), state...)
	switch {
	case protected:
		return
	case want.hasMask() && difference == "":
		r.find(s, ResultNotice, "Rollcall does not give out the secrets of the check", "check them at "+r.target.address)
		return
	case want.hasMask():
		r.find(s, ResultDifferent, "Rollcall does not give out the secrets of the check", "set the check at "+r.target.address)
		return
	case !shown && r.accepted(s) && !r.writing && !r.target.rollcall:
		r.find(s, ResultNotice, "it is written, but Nacos shows only clusters with instances", "run the command again when it has some")
		return
	case have.hasMask() && !r.accepted(s):
		difference = cmp.Or(difference, "the target does not show the secrets of the check")
	}
	r.reconcile(s, difference, func() error {
		if svc.configured() && !target.configured() { // at Nacos any stored setting turns protection on, also with the threshold 0
			if err := r.target.writeSettings(ctx, svc, target.exists); err != nil {
				return err
			}
		}
		return r.target.api.WriteCluster(ctx, svc.key, name, nacos.Cluster(want))
	})
}

// fitNacos removes the settings of a check that Nacos lacks, and reports whether the rest checks the same.
func (r *run) fitNacos(s Subject, c *cluster) bool {
	if c.Checker["type"] == naming.CheckGRPC || c.Checker["tls"] == true {
		r.find(s, ResultDifferent, "Nacos has no checks over gRPC or TLS", "choose another check with rollcall checks set")
		return false
	}
	c.Checker = maps.Clone(c.Checker)
	for _, key := range []string{"serverName", "interval", "timeout", "rise", "fall", "strict"} {
		if c.Checker[key] != nil {
			r.find(s, ResultNotice, "Nacos lacks the setting "+key+" of a check, which is left out", "")
			delete(c.Checker, key)
		}
	}
	return true
}

func (c cluster) hasMask() bool { return strings.Contains(jsonText(c.Checker), naming.HiddenPassword) }

// difference describes a difference without the values of the check, which may be secret.
func (c cluster) difference(have cluster) string {
	for _, key := range slices.Concat([]string{"type"}, slices.Sorted(maps.Keys(c.Checker)), slices.Sorted(maps.Keys(have.Checker))) {
		a, b := fmt.Sprint(cmp.Or[any](c.Checker[key], "")), fmt.Sprint(cmp.Or[any](have.Checker[key], ""))
		if !naming.MatchesMasked(a, b) && !naming.MatchesMasked(b, a) {
			return "the field " + key + " of the check differs"
		}
	}
	if !c.UseInstancePort && c.CheckPort != have.CheckPort {
		return differs("the port of the check", c.CheckPort, have.CheckPort)
	}
	return cmp.Or(differs("useInstancePort4Check", c.UseInstancePort, have.UseInstancePort), differs("metadata", c.Metadata, have.Metadata))
}
