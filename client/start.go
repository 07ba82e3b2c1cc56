package client

import (
	"crypto/rand"
	"maps"

	"rollcall/naming"
)

// processStart identifies this run of the process. All its clients share it, so that a new client
// does not end a drain.
var processStart = rand.Text()[:naming.StartLength] //nolint:gochecknoglobals // one value for the process

// withStart returns instances with the start marker, if the server has the ability. Such a server keeps
// the marker out of lists and limits; others would show it to every subscriber.
func (s *grpcSession) withStart(list []naming.Instance) []naming.Instance {
	if !s.abilities[naming.MetaStart] {
		return list
	}
	marked := make([]naming.Instance, len(list))
	for n, i := range list {
		marked[n] = i
		marked[n].Metadata = map[string]string{naming.MetaStart: processStart}
		maps.Copy(marked[n].Metadata, i.Metadata) // the application may have a marker of its own
	}
	return marked
}
