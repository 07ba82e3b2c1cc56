package settings

// nacosSetting is a setting of Nacos, or several with the same advice. docs/reference/nacos.md has all of them.
type nacosSetting struct {
	variables  string // of Nacos's container image, separated by blanks
	generic    string // variables with common names, which alone do not indicate Nacos
	properties string // a final * stands for any rest
	advice     string
	// translate returns our settings for the value of a variable; none: the value is invalid, or needs none.
	// Values of other variables may be secrets, and are never printed.
	translate func(value string, env NacosEnvironment) []flagValue
}

// memberFile is listed with the properties, but is the name of a file.
const memberFile = "cluster.conf"

func nacosSettings() []nacosSetting {
	return []nacosSetting{
		{"NACOS_SERVERS", "MEMBER_LIST", memberFile + " nacos.member.list", "`--join` has the gossip ports (main port - 1001), `--bootstrap-expect` the number of nodes, and `--secret-file` their common secret", translateMembers},
		{"NACOS_REPLICAS", "", "", "`--bootstrap-expect` has the number of nodes, and `--join` the name of their headless service with port 7847", translateReplicas},
		{"", "MODE", "nacos.standalone", "a node is standalone unless it has `--join`", nil},
		{"NACOS_APPLICATION_PORT NACOS_SERVER_PORT", "", "server.port nacos.server.main.port", "`--port` is the main port, and the others follow it", translateTo("port")},
		{"NACOS_SERVER_IP", "", "nacos.inetutils.ip-address nacos.server.ip", "`--advertise` is the IP address of the node", translateTo("advertise")},
		{"PREFER_HOST_MODE", "", "nacos.inetutils.prefer-hostname-over-ip", "no setting is needed: `--join` takes host names, and a node may change its address", nil},
		{"", "PREFERRED_NETWORKS IGNORED_INTERFACES USE_ONLY_SITE_INTERFACES", "nacos.inetutils.preferred-networks nacos.inetutils.ignored-interfaces nacos.inetutils.use-only-site-local-interfaces", "`--advertise` chooses among several addresses of a host", nil},
		{"SERVER_SERVLET_CONTEXTPATH", "", "server.servlet.context-path nacos.server.contextPath", "`--context-path` is the path of the HTTP API", translateTo("context-path")},
		{"NACOS_AUTH_ENABLE", "", "nacos.core.auth.enabled", "`--anonymous` says what clients without credentials may do from the networks in `--anonymous-from`, by default only loopback; `rollcall user add` creates a user", translateAuth},
		{"NACOS_AUTH_ADMIN_ENABLE NACOS_AUTH_CONSOLE_ENABLE", "", "nacos.core.auth.admin.enabled nacos.core.auth.console.enabled", "no setting is needed: administration needs credentials unless `--auth` is observe", nil},
		{"NACOS_AUTH_TOKEN", "", "nacos.core.auth.plugin.nacos.token.secret.key nacos.core.auth.default.token.secret.key", "no setting is needed: the cluster makes its own key for tokens", nil},
		{"NACOS_AUTH_TOKEN_EXPIRE_SECONDS", "", "nacos.core.auth.plugin.nacos.token.expire.seconds nacos.core.auth.default.token.expire.seconds", "`--token-ttl` is the lifetime of a token, at least 1m", translateSeconds},
		{"NACOS_AUTH_IDENTITY_KEY NACOS_AUTH_IDENTITY_VALUE", "", "nacos.core.auth.server.identity.key nacos.core.auth.server.identity.value", "the nodes of a cluster share `--secret-file`, made by `rollcall secret new`; a standalone node needs none", nil},
		{"NACOS_AUTH_CACHE_ENABLE", "", "nacos.core.auth.caching.enabled", "no setting is needed: each node has users and roles in memory", nil},
		{"NACOS_AUTH_SYSTEM_TYPE", "", "nacos.core.auth.system.type", "`--providers-file` has LDAP directories and OpenID Connect providers", nil},
		{"NACOS_AUTH_USER_AGENT_AUTH_WHITE_ENABLE NACOS_SECURITY_IGNORE_URLS", "", "nacos.core.auth.enable.userAgentAuthWhite nacos.security.ignore.urls", "there is no such setting: each endpoint has a fixed permission, and health checks need no credentials", nil},
		{
			"SPRING_DATASOURCE_PLATFORM MYSQL_SERVICE_DB_NAME MYSQL_SERVICE_DB_PARAM MYSQL_SERVICE_USER MYSQL_SERVICE_PASSWORD MYSQL_DATABASE_NUM",
			"MYSQL_SERVICE_HOST MYSQL_SERVICE_PORT DB_POOL_CONNECTION_TIMEOUT EMBEDDED_STORAGE",
			"spring.sql.init.platform spring.datasource.platform db.num db.url db.user db.password db.pool.*",
			"no database is read or written: all data is in `--data-dir`, which needs a persistent volume; `rollcall appconfig import` copies the configurations of a running Nacos", nil,
		},
		{"NACOS_CONSOLE_PORT", "", "nacos.console.port", "the console is at /console/ of the main port, unless `--console` gives it a port of its own", translateConsolePort},
		{"NACOS_CONSOLE_UI_ENABLED", "", "nacos.console.ui.enabled", "`--console` is on or off", translateConsoleSwitch},
		{"NACOS_CONSOLE_CONTEXTPATH NACOS_CONSOLE_CONTEXT_PATH", "", "nacos.console.contextPath", "there is no such setting: the console is at /console/", nil},
		{"NACOS_DEPLOYMENT_TYPE", "FUNCTION_MODE", "nacos.deployment.type nacos.functionMode", "there is no such setting: each node serves services and configurations", nil},
		{"NACOS_CORE_PARAM_CHECK_ENABLED", "", "nacos.core.param.check.enabled", "there is no such setting: parameters are always checked", nil},
		{
			"NACOS_EXT_PLUGIN_DIRS NACOS_AI_REGISTRY_ENABLED NACOS_AI_REGISTRY_PORT " +
				"NACOS_AUTH_ALLOW_ANONYMOUS_AI_ENABLED NACOS_AI_PIPELINE_SKILL_SCANNER_ENABLED", "", "",
			"there is no such setting: there are no plugins or skills, and MCP servers use the main port", nil,
		},
		{"", "JVM_XMS JVM_XMX JVM_XMN JVM_MS JVM_MMS", "", "no setting is needed: a node follows the memory limit of its container, or `GOMEMLIMIT`", nil},
		{"NACOS_DEBUG", "", "", "there is no Java debugger: `--log-level` and `--pprof` show what a node does", nil},
		{"", "TOMCAT_ACCESSLOG_ENABLED", "server.tomcat.accesslog.enabled", "there is no log of all requests: `--audit-log` has logins, refusals and what operators do", nil},
		{"", "", "nacos.naming.clean.empty-service.expired-time", "`--empty-service-expiry` is the time after which an empty service is removed", nil},
		{"", "", "nacos.naming.clean.expired-metadata.expired-time", "`--override-expiry` is the time for which an override outlasts its instance", nil},
		{"", "", "nacos.naming.push.pushTaskTimeout", "`--push-ack` is the time in which a client must acknowledge a push", nil},
		{"", "", "nacos.naming.push.pushTaskRetryDelay", "`--push-retry` is the delay before a failed push is repeated", nil},
		{"", "", "nacos.config.retention.days", "`--appconfig-version-age` is the age at which versions expire, and also expires the last five versions", nil},
		{"", "", "nacos.remote.server.rpc.tls.*", "`--tls`, `--tls-cert` and `--tls-key` set up TLS", nil},
		{
			"", "", "nacos.remote.server.rpc.tls.mutualAuthEnable nacos.remote.server.rpc.tls.trustCollectionCertFile",
			"`--tls-client-ca` requires client certificates from the CAs in a file, for HTTP as well as gRPC", nil,
		},
		{"", "", "nacos.prometheus.metrics.enabled management.endpoints.web.exposure.include", "no setting is needed: metrics and discovery for Prometheus are always served", nil},
	}
}
