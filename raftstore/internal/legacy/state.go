package legacy

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"rollcall/consistency"
	"rollcall/naming"
)

// Format is the newest format of the first release.
const Format = 3

// State is the persistent data of a node of the first release. Use [NewState] or [ReadSnapshot].
type State struct {
	Format  uint32 // of the snapshot that it was read from
	Index   uint64 // of the last command
	TimeMs  uint64 // the largest time in any command
	Cluster string // empty: none yet

	instances map[publisher]map[naming.InstanceKey]consistency.Datum
	records   map[consistency.RecordKey]consistency.Record
	requests  requests
}

type publisher struct {
	service naming.ServiceKey
	name    string
}

// NewState returns the state before the first log entry.
func NewState() *State {
	return &State{
		Format:    Format,
		instances: make(map[publisher]map[naming.InstanceKey]consistency.Datum),
		records:   make(map[consistency.RecordKey]consistency.Record),
		requests:  requests{known: make(map[requestID]bool)},
	}
}

// Content returns all instances and records, in no particular order.
func (s *State) Content() (datums []consistency.Datum, records []consistency.Record) {
	for _, published := range s.instances {
		datums = slices.AppendSeq(datums, maps.Values(published))
	}
	return datums, slices.Collect(maps.Values(s.records))
}

// change applies an operation. No operation has a condition.
func (s *State) change(op *Operation, version uint64) error {
	switch c := op.GetChange().(type) {
	case *Operation_SetCluster:
		if s.Cluster == "" {
			s.Cluster = c.SetCluster.GetId()
		}
		return nil
	case *Operation_Publish:
		if c.Publish.GetService() == nil {
			return errors.New("a publication has no service")
		}
		p := publisher{c.Publish.GetService().key(), c.Publish.GetPublisher()}
		delete(s.instances, p)
		for _, i := range c.Publish.GetInstances() {
			s.putInstance(p, i, version)
		}
		return nil
	case *Operation_PutInstance:
		if c.PutInstance.GetService() == nil || c.PutInstance.GetInstance() == nil {
			return errors.New("an instance is incomplete")
		}
		s.putInstance(publisher{c.PutInstance.GetService().key(), c.PutInstance.GetPublisher()}, c.PutInstance.GetInstance(), version)
		return nil
	case *Operation_Delete:
		return s.delete(c.Delete)
	}
	key, value, err := record(op)
	if err != nil {
		return err
	}
	// Snapshots have no versions for this data, and a record with version 0 does not exist.
	s.records[key] = consistency.Record{RecordKey: key, Version: max(version, 1), Value: value}
	return nil
}

func (s *State) putInstance(p publisher, m *Instance, version uint64) {
	if s.instances[p] == nil {
		s.instances[p] = make(map[naming.InstanceKey]consistency.Datum, 1)
	}
	i := m.instance()
	s.instances[p][i.Key()] = consistency.Datum{
		Key:     consistency.Key{Service: p.service, Publisher: p.name, Instance: i.Key()},
		Version: consistency.Version{Time: version}, Instance: i,
	}
}

func (s *State) delete(m *DeleteOp) error {
	if m.GetService() == nil {
		return errors.New("a deletion has no service")
	}
	svc := m.GetService().key()
	switch m.GetKind() {
	case DatumKind_DATUM_KIND_INSTANCE:
		delete(s.instances[publisher{svc, m.GetPublisher()}], m.GetInstance().key())
	case DatumKind_DATUM_KIND_SETTINGS:
		delete(s.records, settingsKey(svc))
	case DatumKind_DATUM_KIND_OVERRIDE:
		delete(s.records, consistency.OverrideKey(svc, m.GetInstance().key()))
	case DatumKind_DATUM_KIND_SWITCH:
		delete(s.records, switchKey(m.GetSwitch()))
	case DatumKind_DATUM_KIND_NAMESPACE:
		delete(s.records, namespaceKey(svc.Namespace))
	case DatumKind_DATUM_KIND_CLUSTER:
		delete(s.records, clusterKey(svc, m.GetInstance().GetCluster()))
	default:
		return fmt.Errorf("a deletion has the unknown kind %d", m.GetKind())
	}
	return nil
}
