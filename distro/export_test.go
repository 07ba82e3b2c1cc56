package distro

import (
	"rollcall/naming"
)

// NoClients ignores what the store finds out, and answers for every connection.
type NoClients struct{}

func (NoClients) Adopt(naming.ServiceKey, string, *naming.Registration) {}
func (NoClients) Ask(_ string, alive func())                            { go alive() }
func (NoClients) Joined()                                               {}
