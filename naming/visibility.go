package naming

// Visibility says which services or configurations a list may show. The zero value shows none, so a forgotten one
// reveals nothing.
type Visibility struct {
	all   bool
	shows func(ServiceKey) bool
}

// AllVisible returns the visibility that hides nothing.
func AllVisible() Visibility { return Visibility{all: true} }

// VisibleIf returns the visibility that shows the keys that a function accepts.
func VisibleIf(shows func(ServiceKey) bool) Visibility { return Visibility{shows: shows} }

// Shows reports whether a key is visible.
func (v Visibility) Shows(k ServiceKey) bool { return v.all || (v.shows != nil && v.shows(k)) }

// ShowsAll reports whether every key is known to be visible, so that a list can be counted without a scan.
func (v Visibility) ShowsAll() bool { return v.all }

// Narrow returns the visibility that also hides the keys that do not fit. A nil function hides no further key.
func (v Visibility) Narrow(fits func(ServiceKey) bool) Visibility {
	if fits == nil {
		return v
	}
	return VisibleIf(func(k ServiceKey) bool { return v.Shows(k) && fits(k) })
}
