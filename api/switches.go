package api

// Switch is a setting of all nodes that can be changed while they run.
type Switch struct {
	Name        string `json:"name"`
	Value       string `json:"value"` // on the node that answers
	Default     string `json:"default"`
	Description string `json:"description"` // of a switch without effect: why it has none
	Effect      bool   `json:"effect"`      // false: only Nacos evaluates it
	Changed     bool   `json:"changed"`     // an operator has set it
	Local       bool   `json:"local"`       // for this node alone, until it stops
}

// SwitchName names a switch in a query.
type SwitchName struct {
	Name string `query:"name,required"`
}

// SwitchChange is the body of PUT /rollcall/v1/switches.
type SwitchChange struct {
	Value string `json:"value"`
	Local bool   `json:"local,omitempty"` // see [Switch]
}
