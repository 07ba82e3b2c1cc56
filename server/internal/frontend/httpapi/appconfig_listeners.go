package httpapi

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/delivery"
)

// listenersAtOnce is the size of the pages from which an answer without pages is put together.
const listenersAtOnce = 20_000

// listeners returns the listeners of all nodes, or in v3 with aggregation=false those of this node.
func (q *request) listeners() (*delivery.Directory, error) {
	all := q.pass.Backend.Listeners
	if !q.isV3() {
		return all, nil
	}
	everywhere, err := q.Boolean("aggregation", true)
	if everywhere {
		return all, nil
	}
	return all.Alone(), err
}

// configListeners answers with the checksum that each address has of a configuration. Of several clients at
// one address it shows one that is not current.
func (s *Server) configListeners(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	listeners, err := q.listeners()
	if err != nil {
		return nil, err
	}
	sums := make(map[string]string)
	for sel := (delivery.Selection{Present: true, Size: listenersAtOnce}); ; {
		found := listeners.Find(q.Context(), []naming.ServiceKey{k}, sel)
		for _, l := range found.Items {
			if _, seen := sums[l.Address]; !seen || l.State != api.ListenerCurrent {
				sums[l.Address] = l.MD5
			}
		}
		if found.Next == nil || len(found.Missing) > 0 {
			if !q.pass.Identifies(access.WriteConfig, k) {
				sums = withoutAddresses(sums)
			}
			return q.listenerStatus("config", sums, found.Missing)
		}
		sel.After = *found.Next
	}
}

// withoutAddresses numbers the checksums of some listeners, because the answer of Nacos has no place for a count.
func withoutAddresses(sums map[string]string) map[string]string {
	numbered := make(map[string]string, len(sums))
	for n, sum := range slices.Sorted(maps.Values(sums)) {
		numbered[fmt.Sprint(api.Hidden, " ", n+1)] = sum
	}
	return numbered
}

// listenedConfigs answers with the checksums of the configurations that an address listens to.
func (s *Server) listenedConfigs(q *request) (any, error) {
	all, err := q.Boolean("all", false)
	if err != nil {
		return nil, q.configFault(err)
	}
	namespace := q.renamed("tenant", "namespaceId", q.isV3())
	if !all {
		namespace = q.configNamespace()
	}
	if err := q.pass.RequireIdentifies(access.WriteConfig, naming.ServiceKey{Namespace: namespace}); err != nil {
		return nil, err
	}
	listeners, err := q.listeners()
	if err != nil {
		return nil, err
	}
	shown := q.pass.Identified(access.WriteConfig, q.guard.ListedConfigs(q.pass.Caller(), namespace))
	found, missing := listeners.ListenedBy(q.Context(), q.params["ip"], namespace, shown)
	sums := make(map[string]string)
	for _, l := range found {
		name := l.Key.Name + "+" + l.Key.Group
		if q.version > 1 || l.Key.Namespace != naming.DefaultNamespace {
			name += "+" + l.Key.Namespace
		}
		sums[name] = l.MD5
	}
	return q.listenerStatus("ip", sums, missing)
}

// listenerStatus fails if nodes are missing, because Nacos's answer has no place to name them.
func (q *request) listenerStatus(queryType string, sums map[string]string, missing []string) (any, error) {
	switch {
	case len(missing) > 0:
		return nil, fmt.Errorf("%w: no answer from %s, so the listeners there are unknown. rollcall appconfig listeners shows the others", consistency.ErrUnreachable, strings.Join(missing, ", "))
	case q.version == 1:
		return answer{http.StatusOK, jsonText, object("collectStatus", http.StatusOK, "lisentersGroupkeyStatus", sums)}, nil // spelled so by Nacos
	}
	return object("queryType", queryType, "listenersStatus", sums), nil
}
