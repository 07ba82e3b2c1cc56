//nolint:gochecknoglobals // the declarations are immutable
package endpoint

import "rollcall/api"

// Nodes, switches and the CA.
var (
	DrainNode    = Endpoint[api.NodeQuery, None, None]{Method: "POST", Path: "node/drain"}
	UndrainNode  = Endpoint[api.NodeQuery, None, None]{Method: "DELETE", Path: "node/drain"}
	ListSwitches = Endpoint[None, None, api.List[api.Switch]]{Method: "GET", Path: "switches"}
	SetSwitch    = Endpoint[api.SwitchName, api.SwitchChange, api.Switch]{Method: "PUT", Path: "switches"}
	ResetSwitch  = Endpoint[api.SwitchReset, None, api.Switch]{Method: "DELETE", Path: "switches"}
	RotateCA     = Endpoint[None, api.CARotation, None]{Method: "POST", Path: "ca/rotation"}
)
