package httpapi

import "rollcall/naming"

// removePersistent deregisters an instance for the console of v3, which removes only persistent ones.
func (s *Server) removePersistent(q *request) (any, error) {
	svc, i, err := q.described(false)
	if err != nil {
		return nil, err
	}
	listed, _ := q.registry.Instance(svc, i.Key()) // an unknown one is no error
	if i.Ephemeral || listed != nil && listed.Ephemeral {
		return nil, &naming.InvalidError{
			Fault: naming.FaultValue, Field: "ephemeral",
			Text: "The instance is ephemeral, and the console removes only persistent instances. " +
				"Stop its client, or send DELETE /nacos/v3/admin/ns/instance.",
		}
	}
	return "ok", q.registry.DeregisterAddress(q.Context(), svc, false, q.deregisteredKey(i))
}
