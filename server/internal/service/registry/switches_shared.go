package registry

import "rollcall/naming"

// SharedSwitches returns the switches of the cluster, without the values that were set only on this node.
func (r *Registry) SharedSwitches() naming.Switches {
	s := r.defaultSwitches()
	for _, record := range r.router.Records(naming.ServiceKey{}, CollectionSwitches) {
		_ = setSwitch(&s, record.Name, string(record.Value)) // loadSwitches logs an unreadable value
	}
	return s
}
