package httpapi

import (
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// basicV3 returns the fields with which v3 begins a configuration, a gray release and a row of the history, in a
// list or alone. The version needs no content.
func basicV3(id string, k naming.ServiceKey, v *appconfig.Version) []any {
	return []any{
		"id", id, "namespaceId", k.Namespace, "groupName", k.Group, "dataId", k.Name,
		"md5", nullable(v.MD5()), "type", nullable(v.Type), "appName", v.App,
		"createTime", v.CreatedMs, "modifyTime", v.ModifiedMs,
		"desc", nullable(v.Description), "configTags", nullable(v.Tags),
	}
}

// listedV3 encodes a configuration in a list.
func listedV3(c appconfig.Listed) raw {
	return object(basicV3(configID(c.ServiceKey), c.ServiceKey, c.Version)...)
}

// detailV3 returns the fields of a live version with its content.
func detailV3(k naming.ServiceKey, v *appconfig.Version) []any {
	return append(basicV3(configID(k), k, v), "content", v.Content, "encryptedDataKey", v.DataKey,
		"createUser", nullable(v.User), "createIp", v.From, "schema", nullable(v.Schema))
}
