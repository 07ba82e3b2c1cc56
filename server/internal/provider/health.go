package provider

import (
	"log/slog"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"
)

// health has the result of the last contact with a provider.
type health struct {
	log      *slog.Logger
	warnings rate.Sometimes
	down     atomic.Bool
}

func newHealth(log *slog.Logger) *health {
	return &health{log: log, warnings: rate.Sometimes{First: 5, Interval: time.Minute}}
}

// record takes the error of a contact, or nil. Strangers can cause contacts, so it logs only some.
func (h *health) record(err error) {
	wasDown := h.down.Swap(err != nil)
	if err != nil {
		h.warn("cannot use an identity provider", err)
	} else if wasDown {
		h.log.Info("an identity provider is available again")
	}
}

func (h *health) warn(message string, err error) {
	h.warnings.Do(func() { h.log.Warn(message, "err", err) }) //nolint:sloglint // each caller passes a constant
}

// Unavailable returns the providers whose last contact with this node has failed. A directory has one only for a login.
func (s *Set) Unavailable() (names []string) {
	for _, i := range s.issuers {
		if i.health.down.Load() {
			names = append(names, i.Name)
		}
	}
	for _, d := range s.directories {
		if d.health.down.Load() {
			names = append(names, d.Name)
		}
	}
	return names
}
