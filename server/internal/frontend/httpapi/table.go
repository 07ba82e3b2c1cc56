package httpapi

import (
	"strings"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"rollcall/server/internal/access"
)

// handler serves a request. It returns an [answer], or a result that the dialect of the route
// encodes.
type handler func(*request) (any, error)

// group is a part of the route table: routes with the same dialect and the same beginning of their paths.
type group struct {
	dialect
	prefixes string // separated by blanks
	routes   []route
}

// route is an entry of the route table.
type route struct {
	method, path string // the path behind the prefix; several are separated by blanks
	permission   access.Permission
	serve        handler
	summary      string
	parameters   string // see web.ParametersOf
}

// Parameters that many routes share.
const (
	service    = "serviceName! groupName namespaceId"
	address    = "serviceName! ip! port! groupName namespaceId clusterName"
	instance   = address + " weight healthy enabled ephemeral metadata"
	instanceV1 = instance + " cluster enable"
	batch      = service + " metadata! instances consistencyType"
	settings   = service + " ephemeral protectThreshold metadata selector"
	cluster    = service + " clusterName! checkPort! useInstancePort4Check! healthChecker! metadata"
	config     = "dataId= group= content= namespaceId type desc appName config_tags encryptedDataKey tag"
	configV3   = "dataId= groupName= namespaceId"
	grayV3     = configV3 + " grayName!"
	labelRule  = "grayRuleExp! grayMatchRuleExp grayVersion! grayType grayPriority"
	searchV3   = "dataId groupName namespaceId search pageNo pageSize appName configTags type configDetail"
	catalog    = "namespaceId serviceNameParam groupNameParam withInstances pageNo pageSize"
)

// table returns every route that is served.
func (s *Server) table() []group {
	v1, spring := dialect{1, bare, bare, missingV1}, dialect{1, bare, bare, missingSpring}
	formV2, singleV2, fieldV2 := dialect{2, envelope, envelope, missingForm}, dialect{2, envelope, envelope, missingSingle}, dialect{2, envelope, envelope, missingField}
	bareV2 := dialect{2, bare, envelope, missingSingle}
	restV1, restV2 := dialect{1, rest, bare, missingSpring}, dialect{2, rest, envelope, missingField}
	owner := singleV2
	owner.missing = strings.Replace(missingSingle, "TYPE", "String", 1) // the port is a text there
	pages := dialect{results: line, errors: line, missing: missingField}
	metrics := through(promhttp.HandlerFor(s.metrics, promhttp.HandlerOpts{}))
	selectorTypes := []string{"label", "none"}
	const consoles = "/nacos/v3/console/ /v3/console/"
	const read, write, publish, see, operate = access.ReadService, access.WriteService, access.Publish, access.ReadOperator, access.WriteOperator
	return append([]group{
		{pages, "/", []route{
			{"GET", "nacos/actuator/prometheus", see, metrics, "Metrics for Prometheus", ""},
			{"GET", "nacos", access.Open, redirect, "Redirects to /nacos/", ""},
			{"GET", "nacos/{$} nacos/index.html", access.Open, s.page, "A page with links", ""},
		}},

		// Services and instances.
		{v1, "/nacos/v1/ns/", []route{
			{"POST", "instance", publish, s.register, "Register an instance", instanceV1},
			{"DELETE", "instance", publish, s.deregister, "Deregister an instance", instanceV1},
			{"PUT", "instance", write, s.update, "Override the settings of an instance", instanceV1},
			{"PATCH", "instance", write, s.patch, "Change single settings of an instance's override", address + " cluster weight enabled metadata"},
			{"GET", "instance", read, s.instance, "One instance", address},
			{"GET", "instance/list", read, s.list, "Instances that a client sees; subscribes to UDP pushes with udpPort", service + " clusters healthyOnly clientIP udpPort app"},
			{"PUT", "instance/beat", publish, s.beat, "Heartbeat", service + " beat ip port clusterName"},
			{"PUT", "instance/metadata/batch", write, s.changeMetadata, "Set metadata of several instances", batch},
			{"DELETE", "instance/metadata/batch", write, s.changeMetadata, "Remove metadata of several instances", batch},
			{"PUT", "service", write, s.updateService, "Replace the settings of a service", service + " protectThreshold! metadata selector"},
			{"GET", "service/list", read, s.serviceNames, "Names of a group's services", "pageNo! pageSize! groupName namespaceId selector"},
			{"GET", "service/names", read, s.groupedNames, "Names of services by namespace", "namespaceId expr responsibleOnly"},
			{"GET", "service/subscribers", read, s.subscribersV1, "Subscribers of a service", service + " pageNo pageSize aggregation"},
			{"PUT", "cluster", write, s.updateCluster, "Write the settings of a cluster", cluster},
			{"PUT", "health health/instance", write, s.setHealth, "Set the health of a persistent instance that is not probed", address + " healthy! valid"},
			{"GET", "health/server", access.LoggedIn, s.greeting, "A greeting with the number of services that the caller may read", ""},
			{"GET", "health/checkers", access.LoggedIn, succeed(raw(checkers)), "Types of health checkers", ""},
			// The status alone is open: old clients ask for it before they log in.
			{"GET", "operator/metrics ops/metrics", access.Open, s.counts, "Status, and counts", "onlyStatus"},
			{"GET", "operator/push/state ops/push/state", access.LoggedIn, s.pushState, "Results of pushes", "detail reset"},
			{"GET", "operator/switches ops/switches", access.LoggedIn, s.switches, "Switches of all nodes", ""},
			{"GET", "catalog/service", read, s.catalogService, "Settings of a service and its clusters", "serviceName groupName namespaceId"},
			{"GET", "catalog/services", read, s.catalogServices, "Search for services", catalog + " hasIpCount instance"},
			// For DNS servers (http.md 2.7), which know the default group only.
			{"GET", "api/allDomNames", read, s.domNames, "Names of services by namespace, for DNS servers", "responsibleOnly"},
			{"GET", "api/srvIPXT", read, s.domList, "Instances that a DNS server sees; subscribes to UDP pushes with udpPort", "dom! namespaceId clusters clientIP udpPort healthyOnly app"},
			{"GET", "api/hello", access.Open, succeed("ok"), "Whether the server runs", ""},
		}},
		{spring, "/nacos/v1/ns/", []route{
			{"GET", "instance/statuses", read, s.statuses, "Health of each instance of a service", "key!"},
			{"POST", "service", write, s.createService, "Create a service", service + " protectThreshold metadata selector"},
			{"DELETE", "service", write, s.deleteService, "Delete a service without instances", service},
			{"GET", "service", read, s.service, "Settings of a service", service},
			{"GET", "catalog/instances", read, s.catalogInstances, "Instances of a cluster, including disabled ones", service + " clusterName! pageNo! pageSize!"},
			{"PUT", "operator/switches ops/switches", operate, s.changeSwitch, "Change a switch", "entry! value= debug"},
			{"PUT", "operator/log ops/log", operate, s.setLogLevel, "Set the level of a log on this node", "logName! logLevel!"},
			{"GET", "operator/distro/client ops/distro/client", access.LoggedIn, s.owner, "The node that owns the instances of a client", "ip! port!"},
		}},
		{formV2, "/nacos/v2/ns/ /nacos/v3/admin/ns/", []route{
			{"POST", "instance", publish, s.register, "Register an instance", instance},
			{"DELETE", "instance", publish, s.deregister, "Deregister an instance", instance},
			{"PUT", "instance", write, s.update, "Override the settings of an instance", instance},
			{"PUT", "instance/metadata/batch", write, s.changeMetadata, "Set metadata of several instances", batch},
			{"DELETE", "instance/metadata/batch", write, s.changeMetadata, "Remove metadata of several instances", batch},
			{"POST", "service", write, s.createService, "Create a service", settings},
			{"PUT", "service", write, s.updateService, "Replace the settings of a service", settings},
			{"PUT", "health/instance", write, s.setHealth, "Set the health of a persistent instance that is not probed", address + " healthy!"},
			{"GET", "ops/metrics", access.Open, s.counts, "Status, and counts", "onlyStatus"},
			{"GET", "ops/switches", access.LoggedIn, s.switches, "Switches of all nodes", ""},
			{"PUT", "ops/switches", operate, s.changeSwitch, "Change a switch", "entry! value= debug"},
		}},
		{formV2, "/nacos/v2/ns/", []route{
			{"PUT", "health", write, s.setHealth, "Set the health of a persistent instance that is not probed", address + " healthy!"},
			{"GET", "operator/metrics", access.Open, s.counts, "Status, and counts", "onlyStatus"},
			{"GET", "operator/switches", access.LoggedIn, s.switches, "Switches of all nodes", ""},
			{"PUT", "operator/switches", operate, s.changeSwitch, "Change a switch", "entry! value= debug"},
		}},
		{bareV2, "/nacos/v2/ns/", []route{
			{"PATCH", "instance", write, s.patchGrouped, "Change an instance's override", "serviceName! ip! port! weight! enabled! metadata= namespaceId cluster"},
			{"PUT", "instance/beat", publish, s.beatGrouped, "Heartbeat", "serviceName! namespaceId beat ip port clusterName"},
			{"GET", "instance/statuses/{key}", read, s.statuses, "Health of each instance of a service", ""},
			{"POST", "instance/statuses/{key}", read, s.statuses, "Health of each instance of a service", ""},
			{"PUT", "instance/statuses/{key}", read, s.statuses, "Health of each instance of a service", ""},
			{"DELETE", "instance/statuses/{key}", read, s.statuses, "Health of each instance of a service", ""},
		}},
		{singleV2, "/nacos/v2/ns/", []route{
			{"GET", "instance", read, s.instance, "One instance", address},
			{"GET", "instance/list", read, s.list, "Instances that a client sees; subscribes to UDP pushes with port", service + " clusterName healthyOnly ip port app"},
			{"DELETE", "service", write, s.deleteService, "Delete a service without instances", service},
			{"GET", "service", read, s.service, "Settings of a service", service},
			{"GET", "service/list", read, s.serviceNames, "Names of a group's services", "groupName namespaceId pageNo pageSize selector"},
			{"GET", "client/service/publisher/list", see, s.publishers, "Clients that register an address in a service", service + " ephemeral ip port"},
			{"GET", "client/service/subscriber/list", see, s.subscribingClients, "Clients that subscribe to a service", service + " ephemeral ip port"},
		}},
		{dialect{2, envelope, bare, missingSpring}, "/nacos/v2/ns/", []route{
			{"GET", "catalog/instances", read, s.catalogInstancesV2, "Instances of a service, including disabled ones", service + " healthyOnly enabledOnly pageNo! pageSize!"},
		}},
		{singleV2, "/nacos/v2/ns/ /nacos/v3/admin/ns/", []route{
			{"GET", "client", see, s.client, "One client", "clientId!"},
			{"GET", "client/list", see, s.clients, "Ids of all clients", ""},
			{"GET", "client/publish/list", see, s.published, "Instances that a client registered", "clientId!"},
			{"GET", "client/subscribe/list", see, s.subscribed, "Services that a client subscribes to", "clientId!"},
		}},
		{formV2, "/nacos/v3/client/ns/", []route{
			{"POST", "instance", publish, s.registerOrBeat, "Register an instance, or send its heartbeat", instance + " heartBeat"},
			{"DELETE", "instance", publish, s.deregister, "Deregister an instance", instance},
			{"GET", "instance/list", read, s.hosts, "Instances that a client sees", service + " clusterName healthyOnly"},
		}},
		{formV2, "/nacos/v3/admin/ns/", []route{
			{"GET", "instance", read, s.instance, "One instance", address},
			{"PUT", "instance/partial", write, s.patch, "Change single settings of an instance's override", address + " weight enabled metadata"},
			{"GET", "instance/list", read, s.clusterInstances, "Instances of a service or a cluster, including disabled ones", service + " clusterName healthyOnly"},
			{"GET", "service", read, s.service, "Settings of a service", service},
			{"PUT", "cluster", write, s.updateCluster, "Write the settings of a cluster", cluster},
			{"GET", "health/checkers", access.LoggedIn, succeed(raw(checkers)), "Types of health checkers", ""},
			{"GET", "client/service/publisher/list", see, s.publishers, "Clients that register instances in a service", service + " ip port"},
			{"GET", "client/service/subscriber/list", see, s.subscribingClients, "Clients that subscribe to a service", service + " ip port"},
		}},
		{singleV2, "/nacos/v3/admin/ns/", []route{
			{"PUT", "ops/log", operate, s.setLogLevel, "Set the level of a log on this node", "logName! logLevel!"},
		}},
		{owner, "/nacos/v3/admin/ns/", []route{
			{"GET", "client/distro", access.LoggedIn, s.owner, "The node that owns the instances of a client", "ip! port!"},
		}},
		{formV2, "/nacos/v3/admin/ns/ /nacos/v3/console/ns/ /v3/console/ns/", []route{
			{"DELETE", "service", write, s.deleteService, "Delete a service without instances", service},
			{"GET", "service/list", read, s.catalogPage, "Search for services", catalog + " ignoreEmptyService"},
			{"GET", "service/subscribers", read, s.subscribersV3, "Subscribers of a service", service + " aggregation pageNo pageSize"},
			{"GET", "service/selector/types", access.LoggedIn, succeed(selectorTypes), "Types of selectors", ""},
		}},
		{formV2, consoles, []route{
			{"POST", "ns/service", write, s.createService, "Create a service", settings},
			{"PUT", "ns/service", write, s.updateService, "Replace the settings of a service", settings},
			{"GET", "ns/service", read, s.consoleService, "Settings of a service", service},
			{"PUT", "ns/service/cluster", write, s.updateCluster, "Write the settings of a cluster", cluster},
			{"PUT", "ns/instance", write, s.update, "Override the settings of an instance", instance},
			{"DELETE", "ns/instance", write, s.removePersistent, "Deregister a persistent instance", address + " ephemeral"},
			{"GET", "ns/instance/list", read, s.clusterInstancesPage, "Instances of a service or a cluster, including disabled ones", service + " clusterName healthyOnly pageNo pageSize"},
			{"POST", "ns/instance/list", read, s.clusterInstancesPage, "Instances of a service or a cluster, including disabled ones", service + " clusterName healthyOnly pageNo pageSize"},
		}},
		{restV1, "/nacos/v1/ns/", []route{
			{"GET", "service/selector/types", access.LoggedIn, succeed(selectorTypes), "Types of selectors", ""},
		}},
		// Configurations of applications (config.md).
		{v1, "/nacos/v1/cs/", []route{
			{"GET", "configs", access.ReadConfig, s.configs, "Content of a configuration, or a search", "dataId= group= tenant namespaceId tag show beta search pageNo pageSize appName config_tags config_detail types"},
			{"POST", "configs", access.WriteConfig, s.publishConfig, "Publish a configuration", config + " tenant"},
			{"DELETE", "configs", access.WriteConfig, s.removeConfigV1, "Remove a configuration or a gray release, or several configurations with delType=ids", "dataId= group= tenant namespaceId tag beta delType ids"},
			{"GET", "configs/catalog", access.ReadConfig, s.configCatalog, "Attributes of a configuration", "dataId= group= tenant"},
			{"GET", "history", access.ReadConfig, s.historyByID, "A change of a configuration; with search=accurate and no nid, a page of them", "dataId= group= nid! tenant search pageNo pageSize"},
			{"GET", "history/previous", access.ReadConfig, s.historyPrevious, "The latest previous version of a configuration", "dataId= group= id! tenant"},
			{"GET", "history/configs", access.ReadConfig, s.configNames, "All configurations of a namespace", "tenant"},
			{"POST", "configs/listener", access.ReadConfig, s.listenConfigs, "Wait until a configuration differs from what the client has", "Listening-Configs tenant"},
			{"GET", "configs/listener", access.ReadConfig, s.configListeners, "Checksums that the listeners of a configuration have, by address", "dataId= group= tenant"},
			{"GET", "listener", access.ReadConfig, s.listenedConfigs, "Configurations that an address listens to", "ip= all tenant"},
			{"GET", "health", access.Open, succeed("UP"), "Whether the node serves", ""},
		}},
		{singleV2, "/nacos/v2/cs/", []route{
			{"GET", "config", access.ReadConfig, s.configV2, "Content of a configuration", "dataId= group= namespaceId tag"},
			{"DELETE", "config", access.WriteConfig, s.removeConfig, "Remove a configuration, or the gray release of a tag", "dataId= group= namespaceId tag"},
			{"GET", "config/searchDetail", access.ReadConfig, s.searchConfigsV2, "Search for configurations", "dataId group tenant search pageNo! pageSize! appName config_tags config_detail types"},
			{"GET", "history/list", access.ReadConfig, s.historyPage, "Changes of a configuration", "dataId= group= namespaceId pageNo pageSize"},
			{"GET", "history", access.ReadConfig, s.historyByID, "A change of a configuration", "dataId= group= nid! namespaceId"},
			{"GET", "history/detail", access.ReadConfig, s.historyDetail, "A change with the contents before and after it", "dataId= group= nid! namespaceId"},
			{"GET", "history/previous", access.ReadConfig, s.historyPrevious, "The latest previous version of a configuration", "dataId= group= id! namespaceId"},
			{"GET", "history/configs", access.ReadConfig, s.configNames, "All configurations of a namespace", "namespaceId"},
		}},
		{formV2, "/nacos/v2/cs/", []route{
			{"POST", "config", access.WriteConfig, s.publishConfig, "Publish a configuration", strings.Replace(config, "content=", "content!", 1) + " casMd5"},
		}},
		{dialect{2, envelope, bare, "caused: " + missingForm + ";"}, "/nacos/v3/client/cs/", []route{
			{"GET", "config", access.ReadConfig, s.configV3, "A configuration", "dataId= groupName= namespaceId"},
		}},
		{formV2, "/nacos/v3/admin/cs/ /nacos/v3/console/cs/ /v3/console/cs/", []route{
			{"GET", "config", access.ReadConfig, s.configDetailV3, "A configuration with its attributes", configV3},
			{"POST", "config", access.WriteConfig, s.publishConfig, "Publish a configuration", "dataId= groupName= content! namespaceId type desc appName configTags encryptedDataKey casMd5 tag schema changeMessage"},
			{"DELETE", "config", access.WriteConfig, s.removeConfig, "Remove a configuration, or the gray release of a tag", configV3 + " tag"},
			{"GET", "config/list", access.ReadConfig, s.searchConfigsV3, "Search for configurations", searchV3},
			{"GET", "config/listener", access.ReadConfig, s.configListeners, "Checksums that the listeners of a configuration have, by address", configV3 + " aggregation"},
			{"GET", "config/beta", access.ReadConfig, s.betaV3, "The gray release for addresses", configV3},
			{"DELETE", "config/beta", access.WriteConfig, s.stopBeta, "Stop the gray release for addresses", configV3},
			{"GET", "history/list", access.ReadConfig, s.historyPage, "Changes of a configuration", configV3 + " pageNo pageSize"},
			{"GET", "history", access.ReadConfig, s.historyByID, "A change of a configuration", configV3 + " nid!"},
			{"GET", "history/previous", access.ReadConfig, s.historyPrevious, "The latest previous version of a configuration", configV3 + " id!"},
			{"GET", "history/configs", access.ReadConfig, s.configNames, "All configurations of a namespace", "namespaceId"},
		}},
		{singleV2, "/nacos/v3/admin/cs/", []route{
			{"GET", "listener", access.ReadConfig, s.listenedConfigs, "Configurations that an address listens to", "ip= all namespaceId aggregation"},
			{"DELETE", "config/batch", access.WriteConfig, s.removeConfigs, "Remove several configurations", "ids= namespaceId"},
			{"PUT", "config/metadata", access.WriteConfig, s.describeConfig, "Change the description and the tags of a configuration", configV3 + " desc configTags"},
		}},
		{formV2, "/nacos/v3/admin/cs/", []route{
			{
				"POST", "config/gray", access.WriteConfig, s.publishGray, "Publish a gray release for labels",
				grayV3 + " content! " + labelRule + " type appName encryptedDataKey casMd5 changeMessage",
			},
			{"GET", "config/gray", access.ReadConfig, s.readGray, "A gray release", grayV3},
			{"DELETE", "config/gray", access.WriteConfig, s.stopGray, "Stop a gray release", grayV3},
		}},
		{singleV2, consoles, []route{
			{"GET", "cs/config/listener/ip", access.ReadConfig, s.listenedConfigs, "Configurations that an address listens to", "ip= all namespaceId aggregation"},
			{"DELETE", "cs/config/batchDelete", access.WriteConfig, s.removeConfigs, "Remove several configurations", "ids= namespaceId"},
			{"GET", "cs/config/searchDetail", access.ReadConfig, s.searchConfigsV3, "Search for configurations", searchV3},
		}},

		// Export, import and clone; for those of v1 see transfersV1.
		{singleV2, "/nacos/v3/admin/cs/", s.transfersV3("export", "namespaceId= sourceNamespaceId")},
		{singleV2, "/nacos/v3/console/cs/ /v3/console/cs/", s.transfersV3("export2", "targetNamespaceId= namespaceId")},

		// Users, roles and permissions.
		{v1, "/nacos/v1/auth/", []route{
			{"POST", "login users/login", access.Open, s.login, "Log in", "username! password!"},
			{"GET", "users/search", access.Admin, s.searchUsers, "Names of users that contain a text", "username!"},
			{"GET", "users", access.Admin, s.users, "Users", "search! pageNo! pageSize! username"},
			{"GET", "roles/search", access.Admin, s.searchRoles, "Names of roles that contain a text", "role!"},
			{"GET", "roles", access.Admin, s.roles, "Roles of users", "pageNo! pageSize! search username role"},
			{"GET", "permissions", access.Admin, s.permissions, "Permissions of roles, or without search whether a role has one", "role search pageNo pageSize resource action"},
			{"POST", "users/admin", access.Open, s.createAdmin, "Create the first administrator, on the machine of the node", "password"},
		}},
		{dialect{1, bare, envelope, missingV1}, "/nacos/v3/auth/user/ /v3/auth/user/", []route{
			{"POST", "login", access.Open, s.login, "Log in", "username! password!"},
		}},
		{restV1, "/nacos/v1/auth/", []route{
			{"POST", "users", access.Admin, s.createUser, "Create a user", "username! password!"},
			{"PUT", "users", access.LoggedIn, s.changePassword, "Change the password of a user, or the own one", "username! newPassword!"},
			{"DELETE", "users", access.Admin, s.deleteUser, "Delete a user", "username!"},
			{"POST", "roles", access.Admin, s.grant, "Give a role to a user", "role! username!"},
			{"DELETE", "roles", access.Admin, s.revoke, "Take a role from a user, or from all", "role! username"},
			{"POST", "permissions", access.Admin, s.addPermission, "Add a permission to a role", "role! resource! action!"},
			{"DELETE", "permissions", access.Admin, s.removePermission, "Remove a permission of a role", "role! resource! action!"},
		}},
		{formV2, "/nacos/v3/auth/ /v3/auth/", []route{
			{"POST", "user/admin", access.Open, s.createAdmin, "Create the first administrator, on the machine of the node", "password"},
			{"POST", "user", access.Admin, s.createUser, "Create a user", "username! password!"},
			{"PUT", "user", access.LoggedIn, s.changePassword, "Change the password of a user, or the own one", "username! newPassword!"},
			{"DELETE", "user", access.Admin, s.deleteUser, "Delete a user", "username!"},
			{"GET", "user/list", access.Admin, s.users, "Users", "pageNo! pageSize! search username"},
			{"GET", "user/search", access.Admin, s.searchUsers, "Names of users that contain a text", "username!"},
			{"POST", "role", access.Admin, s.grant, "Give a role to a user", "role! username!"},
			{"DELETE", "role", access.Admin, s.revoke, "Take a role from a user, or from all", "role! username"},
			{"GET", "role/list", access.Admin, s.roles, "Roles of users", "pageNo! pageSize! search username role"},
			{"GET", "role/search", access.Admin, s.searchRoles, "Names of roles that contain a text", "role!"},
			{"POST", "permission", access.Admin, s.addPermission, "Add a permission to a role", "role! resource! action!"},
			{"DELETE", "permission", access.Admin, s.removePermission, "Remove a permission of a role", "role! resource! action!"},
			{"GET", "permission/list", access.Admin, s.permissions, "Permissions of roles", "pageNo! pageSize! search role"},
			{"GET", "permission", access.Admin, s.hasPermission, "Whether a role has a permission", "role! resource! action!"},
		}},

		// Namespaces.
		{spring, "/nacos/v1/console/ /v1/console/", []route{
			{"GET", "namespaces", access.Open, s.namespacesV1, "All namespaces, one with show=all, or whether an id is taken with checkNamespaceIdExist=true", "show namespaceId checkNamespaceIdExist customNamespaceId"},
			{"POST", "namespaces", access.Admin, s.createNamespaceV1, "Create a namespace", "customNamespaceId= namespaceName! namespaceDesc"},
			{"PUT", "namespaces", access.Admin, s.updateNamespaceV1, "Rename a namespace", "namespace! namespaceShowName! namespaceDesc"},
			{"DELETE", "namespaces", access.Admin, s.deleteNamespace, "Delete a namespace", "namespaceId!"},
		}},
		{singleV2, "/nacos/v2/console/ /v2/console/ " + strings.ReplaceAll(consoles, "console/", "console/core/"), []route{
			{"GET", "namespace/list", access.LoggedIn, s.namespaces, "All namespaces in which the caller may read", ""},
			{"GET", "namespace", access.LoggedIn, s.namespace, "One namespace", "namespaceId="},
		}},
		{singleV2, "/nacos/v3/admin/core/", []route{
			{"GET", "namespace/list", see, s.namespaces, "All namespaces", ""},
			{"GET", "namespace", see, s.namespace, "One namespace", "namespaceId="},
		}},
		{singleV2, "/nacos/v2/console/ /v2/console/ /nacos/v3/admin/core/ " + strings.ReplaceAll(consoles, "console/", "console/core/"), []route{
			{"DELETE", "namespace", access.Admin, s.deleteNamespace, "Delete a namespace", "namespaceId!"},
		}},
		{fieldV2, "/nacos/v2/console/ /v2/console/ /nacos/v3/admin/core/ " + strings.ReplaceAll(consoles, "console/", "console/core/"), []route{
			{"PUT", "namespace", access.Admin, s.updateNamespace, "Rename a namespace", "namespaceId! namespaceName! namespaceDesc"},
		}},
		{fieldV2, "/nacos/v2/console/ /v2/console/ /nacos/v3/admin/core/", []route{
			{"POST", "namespace", access.Admin, s.createNamespace, "Create a namespace", "namespaceName! namespaceId namespaceDesc"},
		}},
		{fieldV2, consoles, []route{
			{"POST", "core/namespace", access.Admin, s.createNamespace, "Create a namespace", "namespaceName! customNamespaceId namespaceDesc"},
		}},
		{singleV2, "/nacos/v3/admin/core/namespace/", []route{
			{"GET", "check", access.LoggedIn, s.countNamespace, "How many namespaces have the id", "namespaceId!"},
		}},
		{singleV2, consoles, []route{
			{"GET", "core/namespace/exist", access.LoggedIn, s.namespaceExists, "Whether an id is taken", "customNamespaceId!"},
		}},

		// State of the node, for consoles and load balancers.
		{restV1, "/nacos/v1/console/ /v1/console/", []route{
			{"GET", "server/state", access.Open, s.serverState, "Settings of this node", ""},
			{"GET", "server/announcement", access.Open, succeed(nil), "A text for the console: there is none", "language"},
			{"GET", "server/guide", access.Open, succeed(nil), "A text for the console: there is none", ""},
			{"GET", "health/liveness", access.Open, succeed(text("OK")), "Whether the process runs", ""},
			{"GET", "health/readiness", access.Open, s.readinessV1, "Whether the node serves", ""},
		}},
		{formV2, "/nacos/v2/console/health/ /v2/console/health/ /nacos/v3/admin/core/state/", []route{
			{"GET", "liveness", access.Open, succeed("ok"), "Whether the process runs", ""},
			{"GET", "readiness", access.Open, s.readiness, "Whether the node serves", ""},
		}},
		{formV2, "/nacos/v3/admin/core/", []route{
			{"GET", "state", access.Open, s.serverSettings, "Settings of this node", ""},
		}},
		{formV2, consoles, []route{
			{"GET", "server/state", access.Open, s.serverState, "Settings of this node", ""},
			{"GET", "server/announcement", access.Open, succeed(nil), "A text for the console: there is none", "language"},
			{"GET", "server/guide", access.Open, succeed(nil), "A text for the console: there is none", ""},
			{"GET", "health/liveness", access.Open, succeed("ok"), "Whether the process runs", ""},
			{"GET", "health/readiness", access.Open, s.readiness, "Whether the node serves", ""},
			{"GET", "core/cluster/nodes", see, s.members, "All nodes", "keyword"},
		}},
		{v1, "/nacos/actuator/", []route{
			{"GET", "health", access.Open, s.actuatorHealth, "Health", ""},
			{"GET", "metrics", see, s.actuatorMetrics, "Names of the metrics", ""},
		}},
		{v1, "/nacos/", []route{
			{"GET", "prometheus prometheus/namespaceId/{namespaceId} prometheus/namespaceId/{namespaceId}/service/{serviceName}", read, s.targets, "Targets for Prometheus (http_sd)", ""},
			{"GET", "serverlist", access.Open, s.serverList, "Addresses of all nodes, one on a line", "namespace"},
		}},

		// Nodes.
		{restV1, "/nacos/v1/core/", []route{
			{"GET", "cluster/self", see, s.self, "This node", ""},
			{"GET", "cluster/nodes", see, s.members, "All nodes", "keyword"},
			{"GET", "cluster/simple/nodes", see, s.memberAddresses, "Addresses of all nodes", ""},
			{"GET", "cluster/health", see, succeed("UP"), "State of this node", ""},
			{"POST", "cluster/report", operate, refuseReport, "Between Nacos nodes: refused", ""},
			{"POST", "cluster/switch/lookup", operate, refuseLookup, "Choose how nodes find each other: refused, gossip does that", "type!"},
			{"POST", "cluster/server/leave", operate, refuseLeave, "Let nodes leave: refused, see rollcall node leave", ""},
			{"GET", "ops/idInfo", access.ReadIDs, s.ids, "State of the generator of instance ids", ""},
			{"PUT", "ops/log", operate, s.setCoreLogLevel, "Set the level of a log on this node", ""},
		}},
		{restV2, "/nacos/v2/core/", []route{
			{"DELETE", "cluster/nodes", operate, refuseLeave, "Let nodes leave: refused, see rollcall node leave", "addresses"},
			{"GET", "ops/ids", access.ReadIDs, s.ids, "State of the generator of instance ids", ""},
			{"PUT", "ops/log", operate, s.setCoreLogLevel, "Set the level of a log on this node", ""},
		}},
		{fieldV2, "/nacos/v2/core/ /nacos/v3/admin/core/", []route{
			{"GET", "cluster/node/self", see, s.self, "This node", ""},
			{"GET", "cluster/node/list", see, s.members, "All nodes", "address state"},
			{"PUT", "cluster/node/list", operate, refuseNodes, "Set the list of nodes: refused, gossip knows them", ""},
			{"GET", "cluster/node/self/health", see, succeed("UP"), "State of this node", ""},
			{"PUT", "cluster/lookup", operate, refuseLookup, "Choose how nodes find each other: refused, gossip does that", "type!"},
		}},
		{fieldV2, "/nacos/v1/core/ /nacos/v2/core/ /nacos/v3/admin/core/", []route{
			{"POST", "ops/raft", operate, refuseRaft, "Raft commands of a Nacos cluster: refused, see rollcall node", ""},
		}},
		{fieldV2, "/nacos/v3/admin/core/", []route{
			{"GET", "ops/ids", access.ReadIDs, s.ids, "State of the generator of instance ids", ""},
			{"PUT", "ops/log", operate, s.setCoreLogLevel, "Set the level of a log on this node", ""},
		}},

		// Connections of gRPC clients. In v2, calls that change something are GET, too.
		{bareV2, "/nacos/v2/core/loader/", s.loader("GET")},
		{singleV2, "/nacos/v3/admin/core/loader/", s.loader("POST")},
	}, s.aiRoutes(formV2)...)
}

func (s *Server) loader(change string) []route {
	const operate = access.WriteOperator
	return []route{
		{"GET", "current", access.ReadOperator, s.connections, "Connections of this node", ""},
		{"GET", "cluster", access.ReadOperator, s.load, "Number of connections of each node", ""},
		{change, "reloadClient", operate, s.resetConnection, "Ask the client of a connection to move to another node", "connectionId! redirectAddress"},
		{change, "reloadCurrent", operate, s.shed, "Ask clients of this node to move until no more than count are left", "count! redirectAddress"},
		{change, "smartReloadCluster", operate, s.rebalance, "Have nodes with more than their share of clients ask some to move", "loaderFactor"},
	}
}

// succeed returns a handler with a constant result.
func succeed(result any) handler { return func(*request) (any, error) { return result, nil } }
