package adminapi

import (
	"slices"

	"rollcall/server/access"
)

// table returns every route that is served. Each resource has one line.
func table() []route {
	return slices.Concat(
		earlierRoutes(),
		sessionRoutes(),
		consoleRoutes(),
		serviceListRoutes(),
		namespaceRoutes(),
		overviewRoutes(),
		explainRoutes(),
		eventRoutes(),
		streamRoutes(),
		auditRoutes(),
		callerRoutes(),
		drainRoutes(),
		instanceRoutes(),
		serviceSettingsRoutes(),
		checkRoutes(),
		switchRoutes(),
		releaseRoutes(),
		listenerRoutes(),
		configRoutes(),
		syntaxRoutes(),
		configKeyRoutes(),
		configFileRoutes(),
		configRemovalRoutes(),
	)
}

// earlierRoutes returns the routes in the earlier style. Add none: a new route is a [call].
func earlierRoutes() []route {
	return []route{
		earlierRoute(inQuery, "GET", "/livez", access.Open, livez, "Whether the process runs", ""),
		earlierRoute(inQuery, "GET", "/readyz", access.Open, readyz, "Whether the node serves", ""),
		earlierRoute(inQuery, "GET", "/metrics", access.ReadOperator, metrics, "Metrics for Prometheus", ""),
		earlierRoute(inQuery, "GET", "/openapi.yaml", access.Open, openAPI, "This description", ""),
		earlierRoute(inQuery, "GET", prefix+"ca", access.Open, certificateAuthority, "The authority of the cluster, which clients with TLS have to trust", ""),
		earlierRoute(inQuery, "GET", prefix+"proof", access.Open, prove, "Proof that this is a node of the cluster, before a token is sent", "nonce!"),
		earlierRoute(inQuery, "GET", prefix+"nodes", access.ReadOperator, nodes, "State of all nodes", ""),
		earlierRoute(inQuery, "DELETE", prefix+"nodes/{node}", access.Admin, removeNode, "Remove a dead node from Raft", ""),
		earlierRoute(inQuery, "GET", prefix+"checks", access.ReadService, listChecks, "Health checks of persistent instances", "serviceName groupName namespaceId state"),
		earlierRoute(inQuery, "DELETE", prefix+"instance", access.WriteService, removeInstance, "Deregister an instance, or fail if that has no effect", "serviceName! ip! port! groupName namespaceId clusterName"),
		earlierRoute(inQuery, "GET", prefix+"appconfig", access.ReadConfig, listConfigs, "Configurations of applications, without their contents", "namespaceId"),
		earlierRoute(inQuery, "DELETE", prefix+"appconfig", access.WriteConfig, dropConfig, "Remove a configuration, or fail if there is none", "dataId! group! namespaceId"),
		earlierRoute(inQuery, "GET", prefix+"appconfig/versions", access.ReadConfig, configVersions, "Former versions of a configuration", "dataId! group! namespaceId"),
		earlierRoute(inQuery, "GET", prefix+"snapshot", access.Admin, saveSnapshot, "Save all persistent data", "stale"),
		earlierRoute(inQuery, "POST", prefix+"snapshot", access.Admin, restoreSnapshot, "Replace all persistent data; the header Rollcall-Backup-Secret has the secret of the backup", "dryRun withoutSealed"),
		earlierRoute(inQuery, "POST", prefix+"drain", access.Admin, setDrain, "Move all clients to other nodes", ""),
		earlierRoute(inQuery, "DELETE", prefix+"drain", access.Admin, setDrain, "Accept clients again", ""),
		earlierRoute(inQuery, "POST", prefix+"leave", access.Admin, leave, "Remove this node from the cluster permanently", ""),
		earlierRoute(inForm, "POST", prefix+"appconfig/restore", access.WriteConfig, restoreConfig, "Publish a former version of a configuration again; 1 is the newest", "dataId! group! version! namespaceId"),
		earlierRoute(inForm, "GET", prefix+"users", access.Admin, listUsers, "All users", ""),
		earlierRoute(inForm, "POST", prefix+"users", access.Admin, addUser, "Create a user; without a password for an application", "username! password hash roles force"),
		earlierRoute(inForm, "PUT", prefix+"users/{user}", access.Admin, changeUser, "Change the password of a user, disable it, or end its logins", "password disabled logout"),
		earlierRoute(inForm, "DELETE", prefix+"users/{user}", access.Admin, dropUser, "Delete a user with its secrets", ""),
		earlierRoute(inForm, "PUT", prefix+"users/{user}/roles/{role}", access.Admin, setRole, "Give a role to a user", ""),
		earlierRoute(inForm, "DELETE", prefix+"users/{user}/roles/{role}", access.Admin, setRole, "Take a role from a user", ""),
		earlierRoute(inForm, "GET", prefix+"secrets", access.Admin, listSecrets, "Secrets of applications, without their texts", ""),
		earlierRoute(inForm, "POST", prefix+"secrets", access.Admin, addSecret, "Make a secret with which an application logs in", "username!"),
		earlierRoute(inForm, "DELETE", prefix+"secrets/{id}", access.Admin, removeSecret, "Remove the secret of an application", ""),
		earlierRoute(inForm, "GET", prefix+"roles", access.Admin, listRoles, "All roles with their rules", ""),
		earlierRoute(inForm, "PUT", prefix+"roles/{role}", access.Admin, addRule, "Add a rule to a role", "resource! action!"),
		earlierRoute(inForm, "DELETE", prefix+"roles/{role}", access.Admin, removeRules, "Remove a rule of a role, or the role", "resource action"),
		earlierRoute(inForm, "POST", prefix+"keys", access.Admin, newKey, "Replace the key for tokens; with now=true all logins end", "now"),
		earlierRoute(inForm, "GET", prefix+"refused", access.ReadOperator, listRefused, "Callers that this node refused, or would refuse if it did not only observe", ""),
	}
}
