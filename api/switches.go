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

	Node        string       `json:"node"`                  // that answers
	LocalValues []LocalValue `json:"localValues,omitempty"` // of all nodes that have one
	Missing     []string     `json:"missing,omitempty"`     // nodes that did not answer, and may have a local value
}

// LocalValue is the value of a [Switch] that holds on one node alone.
type LocalValue struct {
	Node  string `json:"node"`
	Value string `json:"value"`
}

// SwitchReset is the query of DELETE /rollcall/v1/switches.
type SwitchReset struct {
	Name  string `query:"name,required"`
	Local bool   `query:"local"` // only end the local value of the node; needs no leader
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
