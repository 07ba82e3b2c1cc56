//nolint:gochecknoglobals // the declarations are immutable
package endpoint

import "rollcall/api"

// Services.
var (
	ListChecks         = Form[ChecksQuery, api.Checks]{Method: "GET", Path: "checks"}
	RemoveHTTPInstance = Form[InstanceAddress, Text]{Method: "DELETE", Path: "instance"}
)

// Configurations.
var (
	ListConfigsByForm    = Form[FormNamespace, api.Configs]{Method: "GET", Path: "appconfig"}
	DeleteConfigByForm   = Form[FormConfigName, Text]{Method: "DELETE", Path: "appconfig"}
	ListVersionsByForm   = Form[FormConfigName, api.Configs]{Method: "GET", Path: "appconfig/versions"}
	RestoreVersionByForm = Form[FormConfigVersion, Text]{Method: "POST", Path: "appconfig/restore"}
)

// ChecksQuery selects a service, a namespace, or all health checks.
type ChecksQuery struct {
	Service   string `query:"serviceName"`
	Group     string `query:"groupName"`
	Namespace string `query:"namespaceId"`
	State     string `query:"state"`
}

// InstanceAddress names an instance.
type InstanceAddress struct {
	Service   string  `query:"serviceName,required"`
	IP        string  `query:"ip,required"`
	Port      Decimal `query:"port,required"`
	Group     string  `query:"groupName"`
	Namespace string  `query:"namespaceId"`
	Cluster   string  `query:"clusterName"`
}

// FormNamespace names a namespace.
type FormNamespace struct {
	Namespace string `query:"namespaceId"`
}

// FormConfigName names a configuration.
type FormConfigName struct {
	DataID    string `query:"dataId,required"`
	Group     string `query:"group,required"`
	Namespace string `query:"namespaceId"`
	GroupName string `query:"groupName"` // overrides Group
	Tenant    string `query:"tenant"`    // overrides Namespace
}

// FormConfigVersion names a previous version of a configuration; 1 is the newest.
type FormConfigVersion struct {
	FormConfigName
	Version Decimal `query:"version,required"`
}
