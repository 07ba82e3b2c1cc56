package access

import (
	"math"
	"sync"
)

// Addresses counts the connections of each caller's address, so that one caller cannot take all
// that this process may open. Safe for concurrent use.
type Addresses struct {
	mu    sync.Mutex
	open  map[string]int
	limit int
}

// share is the part of the files that a process may open which one address gets at each port.
const share = 4

// NewAddresses returns the count for one port.
func NewAddresses() *Addresses {
	limit := math.MaxInt
	if files := MaxFiles(); files < math.MaxInt {
		limit = max(1, int(files)/share)
	}
	return &Addresses{open: make(map[string]int), limit: limit}
}

// Add counts a connection. It returns false if the address has too many.
func (a *Addresses) Add(ip string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.open[ip] >= a.limit {
		return false
	}
	a.open[ip]++
	return true
}

// Remove forgets a connection that Add has counted.
func (a *Addresses) Remove(ip string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.open[ip]--; a.open[ip] <= 0 {
		delete(a.open, ip)
	}
}
