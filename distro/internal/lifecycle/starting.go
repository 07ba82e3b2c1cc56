package lifecycle

import "rollcall/naming"

// WithLife returns the statement of a registration with another life. A new process has passed no check.
func (s Statement) WithLife(life naming.Life, all []Entry) Statement {
	samePast := s.Life.Began() == life.Began()
	s.Life = life
	if samePast {
		return s
	}
	return s.WithCheck(s.Checked, all)
}

// WithCheck returns the statement of a registration in a cluster that has a check, or has none.
func (s Statement) WithCheck(checked bool, all []Entry) Statement {
	s.Checked = checked
	s.Starting = checked && !anyOf(all, s.admittedAs)
	return s
}

// admittedAs reports whether an entry shows that the process of s is past its start.
func (s Statement) admittedAs(e *Entry) bool {
	// A deregistration sets Left, and so has the stamp of the life that follows it.
	sameProcess := e.Kind == s.Kind && e.Life.Began() == s.Life.Began() && !e.deregistered()
	return sameProcess && !e.Starting
}
