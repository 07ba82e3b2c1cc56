package published

import (
	"errors"
	"fmt"

	"rollcall/internal/protocol/nacos"
	"rollcall/naming"
)

// Omission is an AI resource that is not copied.
type Omission struct {
	Key      naming.ServiceKey // its configuration; zero if it stands for several
	Name     string            // for people, with its kind
	Text     string            // why it is left out
	Fix      string            // may be empty
	Obstacle bool              // Nacos serves it to some clients, which would lose it
}

// Omissions returns what the last list has left out.
func (r *Reader) Omissions() []Omission { return r.last.omissions }

func (s *selection) omit(o Omission) { s.omissions = append(s.omissions, o) }

// admit reports whether all clients get a server or an agent, and omits it otherwise.
func (s *selection) admit(k naming.ServiceKey, name string, v nacos.Visibility) bool {
	switch {
	case v.Disabled():
		s.omit(Omission{Key: k, Name: name, Text: "it is disabled in Nacos"})
	case v.Private():
		s.omit(Omission{
			Key: k, Name: name, Text: "it is private in Nacos, and Rollcall would show it to every reader",
			Fix: "make it public or disable it in Nacos; in Rollcall, only roles limit who reads it", Obstacle: true,
		})
	default:
		return true
	}
	return false
}

// skip omits a server or an agent if Nacos fails to answer only about that one, and returns any other error. The data
// IDs of its configurations begin with prefix.
func (s *selection) skip(k naming.ServiceKey, name, prefix string, err error) error {
	if err == nil {
		return nil
	}
	if !errors.Is(nacos.ResourceFault(err), nacos.ErrRefused) {
		return fmt.Errorf("%s: %w", name, err)
	}
	s.skipped = append(s.skipped, prefix)
	s.omit(Omission{
		Key: k, Name: name, Text: "Nacos fails to read it: " + err.Error(),
		Fix: "try again, or correct or delete it in Nacos", Obstacle: true,
	})
	return nil
}

func hidden(k naming.ServiceKey, name string) Omission {
	return Omission{
		Key: k, Name: name, Text: "Nacos does not show it to this user",
		Fix: "use the administrator of Nacos, or delete its configurations there", Obstacle: true,
	}
}

func unpublished(k naming.ServiceKey, name, version string) Omission {
	return Omission{Key: k, Name: name + " " + version, Text: "this version is not published in Nacos"}
}

// unservedResources returns an omission if there are skills, prompts or agent specs. It is no obstacle, because Nacos
// can create some by itself.
func unservedResources(stored stamps) []Omission {
	for k := range stored {
		if isUnserved(k) {
			return []Omission{{
				Name: "skills, prompts and agent specs", Text: "Rollcall does not serve them",
				Fix: "keep Nacos for the applications that use them",
			}}
		}
	}
	return nil
}
