package migrate

import (
	"context"
	"fmt"
	"math"
	"sort"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

// linkFactor is how often Rollcall counts an instance during a move: its registration, and the copies of two links.
const linkFactor = 3

// checkInstance reports whether the target accepts the values of an instance. If not, it records the obstacle.
func (r *run) checkInstance(s Subject, i naming.Instance) bool {
	i.ID = "" // the source may have made it
	if err := naming.CheckInstance(i.Pack(), math.MaxInt); err != nil {
		r.find(s, ResultDifferent, err.Error(), "no setting admits it: register it with valid values at the source")
		return false
	}
	fits := func(limit int) bool { return naming.CheckMetadata(i.Metadata, limit) == nil }
	if r.Back || fits(r.limits.Metadata) {
		return true
	}
	r.checkLimit(s, "characters of metadata", sort.Search(math.MaxInt32, fits), r.limits.Metadata, "metadata-limit", 1)
	return false
}

// checkLimit reports an amount above a limit, and suggests factor times the amount as the new limit.
func (r *run) checkLimit(s Subject, what string, amount, limit int, flag string, factor int) {
	if limit > 0 && amount > limit {
		r.find(s, ResultDifferent, fmt.Sprintf("%d %s exceed Rollcall's limit of %d", amount, what, limit),
			fmt.Sprintf("start the nodes with --%s %d or more", flag, factor*amount))
	}
}

// checkAdmission reports the running instances of a service that Rollcall would refuse, and notes how much the
// service would add to its namespace.
func (r *run) checkAdmission(want, have service) {
	if r.Back || r.writing {
		return
	}
	var more consistency.Usage
	if !have.exists && (len(want.instances) > 0 || want.configured()) {
		more.Services = 1
	}
	for k, i := range want.instances {
		if _, moved := have.instances[k]; !moved && !have.copies[k] {
			more = more.Plus(consistency.Usage{Instances: 1, Bytes: consistency.MetadataBytes(i.Pack())})
		}
		admitted := want.ephemeral && r.checkInstance(instanceSubject(kindRunning, want.key, k), i)
		if admitted {
			r.count(kindRunning, func(c *Count) { c.Equal++ })
		}
	}
	if want.ephemeral {
		s := Subject{kindRunning, want.key.Namespace, want.key.Grouped()}
		r.checkLimit(s, "instances in the batch of a link", len(want.instances), r.limits.Batch, "limit-batch", 1)
	}
	if more != (consistency.Usage{}) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.growth[want.key.Namespace] = r.growth[want.key.Namespace].Plus(more)
	}
}

// checkQuotas reports the quotas of Rollcall that the services of the source would exceed.
func (r *run) checkQuotas(ctx context.Context) {
	if len(r.growth) == 0 {
		return
	}
	list, err := r.Rollcall.All(ctx, endpoint.ListNamespaces, api.Page{})
	if err != nil {
		r.unreadable(Subject{Kind: kindRunning}, err)
		return
	}
	usage := make(map[string]consistency.Usage)
	for _, n := range list.Items {
		if n.Services > 0 {
			usage[n.ID] = consistency.Usage{Services: n.Services, Instances: n.Instances, Bytes: n.MetadataBytes}
		}
	}
	for namespace, more := range r.growth {
		s, u := Subject{Kind: kindRunning, Namespace: namespace}, usage[namespace].Plus(more)
		usage[namespace] = u
		r.checkLimit(s, "services", u.Services, r.limits.Services, "limit-services", 1)
		r.checkLimit(s, "instances", u.Instances, r.limits.Instances, "limit-instances", linkFactor)
		r.checkLimit(s, "MB of metadata", (u.Bytes+1<<20-1)>>20, r.limits.MetadataMB, "limit-metadata-mb", linkFactor)
	}
	r.checkLimit(Subject{Kind: kindRunning}, "namespaces", len(usage), r.limits.Namespaces, "limit-namespaces", 1)
}
