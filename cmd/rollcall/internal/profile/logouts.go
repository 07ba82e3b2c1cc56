package profile

import (
	"encoding/json"
	"slices"
	"time"
)

// Logout is a login that commands no longer use, and whose token is not revoked yet.
type Logout struct {
	Login
	Key string `json:"key"` // see [LoginKey]
}

// Logouts returns the logouts whose tokens have not expired.
func (s Store) Logouts() []Logout {
	return slices.DeleteFunc(s.read[[]Logout]("logouts.json"), func(l Logout) bool { return time.Now().After(l.Ends) })
}

// BeginLogouts turns the selected logins into logouts, and returns these.
func (s Store) BeginLogouts(selected func(key string, l Login) bool) (begun []Logout, err error) {
	logins := s.Logins()
	for key, l := range logins {
		if selected(key, l) {
			begun = append(begun, Logout{l, key})
			delete(logins, key)
		}
	}
	if len(begun) == 0 {
		return nil, nil
	}
	if err := s.saveLogouts(append(s.Logouts(), begun...)); err != nil { // first, so that a crash loses no token
		return nil, err
	}
	return begun, s.SaveLogins(logins)
}

// FinishLogout forgets a token.
func (s Store) FinishLogout(token string) error {
	return s.saveLogouts(slices.DeleteFunc(s.Logouts(), func(l Logout) bool { return l.Token == token }))
}

func (s Store) saveLogouts(all []Logout) error {
	content, err := json.Marshal(all)
	if err != nil {
		return err
	}
	return s.save("logouts.json", content)
}
