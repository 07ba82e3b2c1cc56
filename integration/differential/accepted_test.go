package differential

// kind is a row of docs/contribute/protocol/differences.md, with the patterns of the differences that it explains. A difference
// reads "call [exists or new] parameter change: what differs".
type kind struct {
	subject  string
	patterns []string
}

func accepted() []kind {
	const (
		onlyNacos = `: only Nacos succeeds$`
		onlyOurs  = `: only Rollcall succeeds$`
		missing   = ` (absent|empty|name-case)`
		selectors = `\] (search|show|beta|delType|import|clone|export|exportV2|checkNamespaceIdExist)`
	)
	return []kind{
		// Services and instances.
		{"patch or partial update", []string{`/metadata/batch.*: instance.weight$`, `^PATCH v1.* weight` + missing + `: instance.weight$`}},
		{"service update without a threshold (v2, v3), cluster update without metadata", []string{
			`^PUT v2/ns/service .* protectThreshold` + missing + `: service.protectThreshold$`,
			`^PUT v1/ns/cluster .* metadata` + missing + `: cluster.metadata$`,
		}},
		{"HTTP deregistration with a wrong cluster", []string{`^DELETE v./ns/instance .* clusterName value-case: \+(cluster|instance)$`}},
		{"update of an unknown instance or service", []string{`^PUT v./ns/instance .* clusterName (absent|empty|name-case|value-case)` + onlyNacos}},
		{"health of a persistent instance set by hand", []string{`^PUT v./ns/health.*` + onlyOurs}},
		{"settings of a cluster without instances", []string{`^PUT v1/ns/cluster .* clusterName value-case: \+cluster$`}},
		{"`instanceId` after a registration in v2 or v3", []string{`^POST v2/ns/instance .*: instance.instanceId$`}},
		{"gRPC request that registers nothing in an unknown service", []string{
			`^PersistentInstanceRequest deregister .*: -service$`, `^BatchInstanceRequest .* instances\[\]` + missing + `: -service$`,
		}},
		{"gRPC naming request without a namespace", []string{
			`^\w+Request .* namespace absent` + onlyOurs, `InstanceRequest register .* namespace empty: \+(service|cluster|instance)$`,
		}},
		{"`\"\"` as `weight`, `healthy` or `enabled` over gRPC", []string{`InstanceRequest register .* empty: instance.(weight|healthy|enabled)$`}},
		{"switch without effect, or with an invalid value", []string{`/switches .* entry (empty|value-case)` + onlyNacos}},

		// Configurations.
		{"publication with empty tags", []string{` (config_tags|configTags) empty: config.configTags$`}},
		{"parameter `betaIps`, or `casMd5` in v2", []string{`^POST v./cs/config.* betaIps (added|name-case): (\+beta|-config|config\.\w+)$`}},
		{"`encryptedDataKey` of a gray release", []string{`: beta.encryptedDataKey$`, ` tag added: shape.body.encryptedDataKey$`}},
		{"gRPC query with a tag that has no gray release", []string{` tag (repeated|value-case): shape.body.tag$`}},
		{"listener of a configuration that was never stored", []string{
			`(\[new\] nothing changed| (dataId|group|tenant) [\w-]+): shape.body.changedConfigs\[\]`,
		}},
		{"checksum of a listener in capitals", []string{` md5 value-case: shape.body.changedConfigs\[\]`}},
		{"gray release with `casMd5`", []string{
			` (tag|beta) \[exists\] (Header-)?casMd5 (added|name-case): (tag|beta\.\w+)$`,
			` (tag|beta) \[exists\] (Header-)?casMd5 (repeated|value-case)` + onlyNacos,
		}},
		{"removal of a configuration", []string{`^(DELETE v./cs/config|ConfigRemove).*: -beta$`}},
		{"removal of a gray release by its tag, or of an unknown one", []string{
			`^(DELETE v./cs/configs?|ConfigRemoveRequest) (tag |.*\] tag (added|repeated|value-case)).*` + onlyOurs,
			`^DELETE v1/cs/configs beta (\[new\] nothing changed|.* (dataId|group|tenant) [\w-]+)` + onlyOurs,
			`^DELETE v1/cs/configs .* beta added` + onlyOurs,
		}},
		{"previous version with the `id` of another configuration", []string{
			`/history/previous .* (dataId|group|tenant|namespaceId) [\w-]+` + onlyOurs,
		}},
		{"attributes that an imported zip does not have", []string{` import .*: config.(type|desc|use|effect|schema)$`}},
		{"import or clone into a namespace that has configurations and was not created", []string{
			` (import|clone) .* (namespace|tenant) value-case` + onlyOurs,
		}},

		// Namespaces and users.
		{"update of an unknown namespace", []string{`^PUT v./console/namespace.* (\[new\] nothing changed|namespace(Id)? value-case)` + onlyNacos}},
		{"removal of a role from an unknown user", []string{`^DELETE v1/auth/roles (\[new\] nothing changed|.* username value-case)` + onlyNacos}},
		{"unknown `action` of a permission, or unknown log", []string{` (action|logName) value-case` + onlyNacos}},

		// Parameters.
		{"invalid parameter", []string{`ListenRequest .* (dataId|group) absent: shape.(type|body.changedConfigs)$`}},
		{"gRPC read without `serviceName`, `groupName` or `clusters`", []string{
			` (serviceName|groupName|clusters) absent: shape.body.serviceInfo.(name|groupName|clusters)$`,
		}},
		{"required parameter that is empty", []string{
			`\] (serviceName|ip|port|dataId|group|namespace|namespaceId|logName|logLevel) empty` + onlyNacos,
			`\] (username|password|newPassword|role|resource|action) empty` + onlyNacos,
			`InstanceRequest register .* (ip absent|instance empty)` + onlyNacos,
		}},
		{"missing or empty parameter that has a default", []string{
			`^GET .*\] (pageNo|pageSize|search|ids|all|hasIpCount|withInstances|detail|reset)` + missing + onlyOurs,
			`^GET v./cs/(history/configs|config/searchDetail) .*` + missing + onlyOurs,
			`^POST v2/console/namespace .* namespaceId` + missing + onlyOurs,
			`/switches .* debug empty` + onlyOurs, `^InstanceRequest deregister .* instance absent` + onlyOurs,
		}},
		{"`search`, `show`, `beta`, `delType`, `policy`, `import`, `export` or `clone` in another letter case", []string{
			selectors + ` value-case: `, ` policy value-case` + onlyOurs,
		}},
		{"two of these that select different reads", []string{`^GET .*` + selectors + ` added` + onlyOurs}},
		{"name of a parameter from another version, such as `tenant` in v2", []string{`^GET v1/cs/configs .* namespaceId (empty|value-case)` + onlyOurs}},
		{"name of a gRPC field in another letter case", []string{`^\w+Request .* name-case: `}},
		{"other repeated parameter", []string{`^[A-Z]+ .* repeated: `}},
	}
}
