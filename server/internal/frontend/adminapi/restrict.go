package adminapi

import (
	"cmp"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
)

// restrict applies the permissions of the caller to the result of any route, which it gets as a pointer.
func (q *request) restrict(result any) {
	q.hideClients(result)
	q.markPartial(result)
}

// markPartial tells the caller that its permissions have filtered a list. It goes by the permissions alone, so it does
// not reveal whether anything was left out.
func (q *request) markPartial(result any) {
	const services, configs = access.ReadService, access.ReadConfig
	const inDefault, inAll = naming.DefaultNamespace, api.AllNamespaces
	switch r := result.(type) {
	case *api.ServiceList:
		r.Partial = q.lacks(services, inDefault)
	case *api.Map:
		r.Partial = q.lacks(services, inDefault)
	case *api.List[api.Instance]:
		r.Partial = q.Params["service"] == "" && q.lacks(services, inAll)
	case *api.Explanations:
		r.Partial = q.Params["service"] == "" && q.lacks(services, inAll)
	case *api.List[api.ConfigState]:
		r.Partial = q.URL.Path == endpoint.ListConfigs.FullPath() && q.lacks(configs, inDefault)
	case *api.List[api.ConfigRelease]:
		r.Partial = q.Params["dataId"] == "" && q.lacks(configs, inDefault)
	case *api.List[api.Proposal]:
		r.Partial = q.lacks(configs, inDefault)
	case *api.List[api.AIEntry]:
		r.Partial = q.lacks(configs, inDefault)
	case *api.List[api.ConfigListener]:
		r.Partial = q.lacks(configs, inDefault) || !q.Identifies(access.WriteConfig, q.scope(inDefault))
	case *api.List[api.ServiceConfig]:
		r.Partial = !q.Backend.Accounts.ListedConfigs(q.Caller(), "").ShowsAll()
	case *api.List[api.Namespace]:
		r.Partial = q.lacks(services, inAll) || !q.Backend.Accounts.MentionsConfig(q.Caller(), q.scope(inAll))
	case *api.Events:
		named := q.Params["service"] != "" || q.Params["dataId"] != "" && q.Params["dataId"] != api.AllConfigs
		hidesConfigs := !q.Backend.Accounts.MentionsConfig(q.Caller(), q.scope(inAll))
		r.Partial = !named && (hidesConfigs || q.Params["dataId"] == "" && q.lacks(services, inAll))
	case *api.SearchResult:
		r.Partial = !q.Has(access.ReadOperator, naming.ServiceKey{})
	}
}

// scope returns the pattern of the namespace and the group that the request names. namespace is the default.
func (q *request) scope(namespace string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: cmp.Or(q.Params["namespace"], namespace), Group: cmp.Or(q.Params["group"], "*"), Name: "*"}
}

// lacks reports whether lists leave out some services or configurations in the scope of the request.
func (q *request) lacks(read access.Permission, namespace string) bool {
	if read == access.ReadConfig {
		return !q.Backend.Accounts.ListsConfig(q.Caller(), q.scope(namespace))
	}
	return !q.Has(read, q.scope(namespace))
}
