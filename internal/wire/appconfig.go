package wire

import (
	"strconv"

	"rollcall/naming"
)

// Types of the requests about configurations (config.md 4).
const (
	TypeConfigQuery         = "ConfigQueryRequest"
	TypeConfigPublish       = "ConfigPublishRequest"
	TypeConfigRemove        = "ConfigRemoveRequest"
	TypeConfigListen        = "ConfigBatchListenRequest"
	TypeConfigNotify        = "ConfigChangeNotifyRequest"
	TypeConfigQueryAnswer   = "ConfigQueryResponse"
	TypeConfigPublishAnswer = "ConfigPublishResponse"
	TypeConfigRemoveAnswer  = "ConfigRemoveResponse"
	TypeConfigListenAnswer  = "ConfigChangeBatchListenResponse"

	// errorConfigMissing makes a client forget its copy.
	errorConfigMissing = 300
)

// ConfigName holds the fields that identify a configuration. Missing and null fields are nil.
type ConfigName struct {
	Tenant *Str `json:"tenant"`
	Group  *Str `json:"group"`
	DataID *Str `json:"dataId"`
}

// Key returns the name of the configuration. A missing or blank namespace means public.
func (n ConfigName) Key() naming.ServiceKey {
	return ServiceName{Namespace: n.Tenant, GroupName: n.Group, ServiceName: n.DataID}.Key()
}

// Lacks returns the protocol's text for a missing data id or group; empty: both are there.
func (n ConfigName) Lacks() string {
	switch {
	case n.DataID == nil:
		return "invalid dataId : null"
	case n.Group == nil:
		return "invalid group : null"
	}
	return ""
}

// ConfigQueryRequest reads a configuration. With a tag it reads only a gray release.
type ConfigQueryRequest struct {
	ConfigName
	Tag Str `json:"tag"`
}

// ConfigPublishRequest publishes a configuration.
type ConfigPublishRequest struct {
	ConfigName
	Content *Str     `json:"content"`
	CasMD5  Str      `json:"casMd5"`
	More    Metadata `json:"additionMap"`
}

// ConfigRemoveRequest removes a configuration, or the gray release of a tag.
type ConfigRemoveRequest struct {
	ConfigName
	Tag Str `json:"tag"`
}

// ConfigListenRequest begins or ends listening.
type ConfigListenRequest struct {
	Listen   Bool          `json:"listen"`
	Contexts []ConfigKnown `json:"configListenContexts"`
}

// ConfigKnown is a configuration as a client has it.
type ConfigKnown struct {
	ConfigName
	MD5 *Str `json:"md5"`
}

// ConfigContent is a configuration as a client gets it.
type ConfigContent struct {
	Content, Type, MD5, DataKey string
	ModifiedMs                  int64
	Beta                        bool   // it is the gray release for the client's address
	Tag                         string // of the gray release; omitted if empty
}

// Answer returns the answer to a query. In place of c.Content it takes the content as a JSON string, which it does
// not copy.
func (c ConfigContent) Answer(content []byte) *Payload {
	const head = `{"resultCode":200,"errorCode":0,"content":`
	b := append(c.appendAttributes(append(make([]byte, 0, 256), head...)), `,"success":true}`...)
	return &Payload{Type: TypeConfigQueryAnswer, Body: [][]byte{b[:len(head)], content, b[len(head):]}}
}

// Append appends the fields of the configuration.
func (c ConfigContent) Append(b []byte) []byte {
	return c.appendAttributes(AppendString(append(b, `"content":`...), c.Content))
}

func (c ConfigContent) appendAttributes(b []byte) []byte {
	b = AppendString(append(b, `,"encryptedDataKey":`...), c.DataKey)
	b = AppendString(append(b, `,"contentType":`...), c.Type)
	b = AppendString(append(b, `,"md5":`...), c.MD5)
	if c.Tag != "" {
		b = AppendString(append(b, `,"tag":`...), c.Tag)
	}
	b = strconv.AppendInt(append(b, `,"lastModified":`...), c.ModifiedMs, 10)
	return strconv.AppendBool(append(b, `,"beta":`...), c.Beta)
}

// ConfigMissing says that a configuration does not exist. The client then forgets its own copy.
func ConfigMissing() *Payload {
	return ConfigRefused(TypeConfigQueryAnswer, errorConfigMissing, "config data not exist")
}

// ConfigRefused refuses a request about configurations in its own type: clients repeat a request that gets
// an ErrorResponse at once, and then close the connection.
func ConfigRefused(typ string, errorCode int, message string) *Payload {
	return answer(typ, failure(500, errorCode, message, configExtra(typ)))
}

// configExtra returns the fields that clients need in every answer of a type.
func configExtra(typ string) []byte {
	switch typ {
	case TypeConfigQueryAnswer:
		return []byte(`,"lastModified":0,"beta":false`)
	case TypeConfigListenAnswer:
		return []byte(`,"changedConfigs":[]`)
	}
	return nil
}

// ConfigDone confirms a publication, a removal, or another request whose answer has no fields.
func ConfigDone(typ string) *Payload {
	return answer(typ, []byte(`{"resultCode":200,"errorCode":0,"success":true}`))
}

// ConfigChanged lists the configurations that differ from the client's copies. Each namespace is spelled as
// the client spells it.
func ConfigChanged(changed []naming.ServiceKey) *Payload {
	b := []byte(`{"resultCode":200,"errorCode":0,"changedConfigs":[`)
	for n, k := range changed {
		if n > 0 {
			b = append(b, ',')
		}
		b = AppendString(append(b, `{"group":`...), k.Group)
		b = AppendString(append(b, `,"dataId":`...), k.Name)
		b = append(AppendString(append(b, `,"tenant":`...), k.Namespace), '}')
	}
	return answer(TypeConfigListenAnswer, append(b, `],"success":true}`...))
}

// NotifyConfig tells a client that a configuration has changed. The client looks it up by the namespace as
// it spells it.
func NotifyConfig(serverIP string, seq uint64, k naming.ServiceKey) *Payload {
	b := strconv.AppendUint([]byte(`{"headers":{},"requestId":"`), seq, 10)
	b = AppendString(append(b, `","dataId":`...), k.Name)
	b = AppendString(append(b, `,"group":`...), k.Group)
	if k.Namespace != "" {
		b = AppendString(append(b, `,"tenant":`...), k.Namespace)
	}
	return &Payload{Type: TypeConfigNotify, ClientIP: serverIP, Body: [][]byte{append(b, `,"module":"config"}`...)}}
}
