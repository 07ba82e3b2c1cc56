package selection

import (
	"strings"

	"rollcall/api"
	"rollcall/naming"
)

// CheckExplain validates address, cluster and client of a query. The error is a [*naming.InvalidError].
func CheckExplain(q api.ExplainQuery) error {
	if q.Address != "" {
		if _, err := ParseAddress(q.Address); err != nil {
			return err
		}
	}
	if strings.Contains(q.Cluster, ",") {
		return invalid("cluster", q.Cluster, "be the name of one cluster")
	}
	if strings.ContainsAny(q.Client, " \t\r\n/,") {
		return invalid("client", q.Client, "be the IP address or the id of one client, as `rollcall subscribers` shows them")
	}
	if q.Cluster == "" {
		return nil
	}
	return naming.CheckClusters(q.Cluster)
}
