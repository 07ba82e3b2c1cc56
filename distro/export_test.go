package distro

import (
	"rollcall/naming"
)

// NoClients ignores what the store finds out.
type NoClients struct{}

func (NoClients) Adopt(naming.ServiceKey, string, *naming.Instance) {}
func (NoClients) Restart()                                          {}
