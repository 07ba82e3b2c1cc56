package legacy

import (
	"errors"
	"fmt"

	"rollcall/consistency"
	"rollcall/naming"
)

// record returns the record that an operation stores.
func record(op *Operation) (key consistency.RecordKey, value []byte, err error) {
	switch c := op.GetChange().(type) {
	case *Operation_PutSettings:
		return c.PutSettings.record()
	case *Operation_PutOverride:
		return c.PutOverride.record()
	case *Operation_PutSwitch:
		return c.PutSwitch.record()
	case *Operation_PutNamespace:
		return c.PutNamespace.record()
	case *Operation_PutCluster:
		return c.PutCluster.record()
	}
	return key, nil, errors.New("the operation is unknown")
}

func settingsKey(svc naming.ServiceKey) consistency.RecordKey {
	return consistency.RecordKey{Collection: consistency.CollectionSettings, Service: svc}
}

func (m *SettingsOp) record() (key consistency.RecordKey, value []byte, err error) {
	s := m.GetSettings()
	if m.GetService() == nil || s == nil {
		return key, nil, errors.New("the settings of a service are incomplete")
	}
	settings := naming.Settings{
		ProtectThreshold: s.GetProtectThreshold(), Metadata: metadata(s.GetMetadata()),
		Selector: naming.Selector{Type: s.GetSelector().GetType(), Expression: s.GetSelector().GetExpression(), Labels: s.GetSelector().GetLabels()},
	}
	switch s.GetKind() {
	case ServiceKind_SERVICE_KIND_NONE:
	case ServiceKind_SERVICE_KIND_EPHEMERAL:
		settings.Kind = naming.KindEphemeral
	case ServiceKind_SERVICE_KIND_PERSISTENT:
		settings.Kind = naming.KindPersistent
	default:
		return key, nil, fmt.Errorf("a service has the unknown kind %d", s.GetKind())
	}
	return encode(settingsKey(m.GetService().key()), settings)
}

func (m *OverrideOp) record() (key consistency.RecordKey, value []byte, err error) {
	o := m.GetOverride()
	if m.GetService() == nil || m.GetInstance() == nil || o == nil {
		return key, nil, errors.New("an override is incomplete")
	}
	return encode(consistency.OverrideKey(m.GetService().key(), m.GetInstance().key()),
		naming.Override{Weight: new(o.GetWeight()), Enabled: new(o.GetEnabled()), Metadata: metadata(o.GetMetadata())})
}

func switchKey(name string) consistency.RecordKey {
	return consistency.RecordKey{Collection: "switches", Name: name}
}

func (m *SwitchOp) record() (key consistency.RecordKey, value []byte, err error) {
	if m.GetName() == "" {
		return key, nil, errors.New("a switch has no name")
	}
	return switchKey(m.GetName()), []byte(m.GetValue()), nil
}

func namespaceKey(id string) consistency.RecordKey {
	return consistency.RecordKey{Collection: "namespaces", Name: id}
}

func (m *NamespaceOp) record() (key consistency.RecordKey, value []byte, err error) {
	if m.GetId() == "" {
		return key, nil, errors.New("a namespace has no id")
	}
	return encode(namespaceKey(m.GetId()), map[string]string{"name": m.GetName(), "description": m.GetDescription()})
}

func clusterKey(svc naming.ServiceKey, name string) consistency.RecordKey {
	return consistency.RecordKey{Collection: consistency.CollectionClusters, Service: svc, Name: name}
}

func (m *ClusterSettingsOp) record() (key consistency.RecordKey, value []byte, err error) {
	c := m.GetChecker()
	if m.GetService() == nil || m.GetCluster() == "" || c == nil {
		return key, nil, errors.New("the settings of a cluster are incomplete")
	}
	return encode(clusterKey(m.GetService().key(), m.GetCluster()), naming.Cluster{
		CheckPort: int(m.GetCheckPort()), UseInstancePort: m.GetUseInstancePort(), Metadata: metadata(m.GetMetadata()),
		Checker: naming.Checker{
			Type: c.GetType(), Path: c.GetPath(), Headers: c.GetHeaders(), ExpectedCode: int(c.GetExpectedCode()),
			User: c.GetUser(), Password: c.GetPassword(), Command: c.GetCommand(),
		},
	})
}

// encode returns a record whose value is a JSON object. The fields are sorted as after any
// update, so a dry run of a restore finds equal records equal.
func encode(key consistency.RecordKey, object any) (consistency.RecordKey, []byte, error) {
	fields, err := consistency.Fields(object)
	if err != nil {
		return key, nil, err
	}
	value, err := (&consistency.Update{RecordKey: key, Set: fields}).Apply(nil)
	return key, value, err
}

func (m *ServiceKey) key() naming.ServiceKey {
	return naming.ServiceKey{Namespace: m.GetNamespace(), Group: m.GetGroup(), Name: m.GetName()}
}

func (m *InstanceKey) key() naming.InstanceKey {
	return naming.InstanceKey{Cluster: m.GetCluster(), IP: m.GetIp(), Port: int(m.GetPort())}
}

func (m *Instance) instance() *naming.Registration {
	return &naming.Registration{
		ID: m.GetId(), IP: m.GetIp(), Port: int(m.GetPort()), Cluster: m.GetCluster(), Weight: m.GetWeight(),
		Healthy: m.GetHealthy(), Enabled: m.GetEnabled(), Ephemeral: m.GetEphemeral(),
		Metadata: naming.MetadataOf(metadata(m.GetMetadata())),
	}
}

// metadata returns nil for an empty map, as package naming requires.
func metadata(m map[string]string) map[string]string {
	if len(m) == 0 {
		return nil
	}
	return m
}
