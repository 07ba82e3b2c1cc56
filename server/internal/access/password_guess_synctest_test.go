package access

import (
	"sync"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

func TestPasswords_OneWrongPasswordOfManyClientsAtOnce_IsOneGuess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const from = "127.0.0.1:1"
		p := newPasswords()
		p.workCh = make(chan struct{}, 1)
		p.workCh <- struct{}{} // another check is running
		var logins sync.WaitGroup
		for range 2 * guessBurst {
			logins.Go(func() { _, _ = p.check(t.Context(), userRecord{}, "anna", "old", from, nil) })
		}
		synctest.Wait()
		<-p.workCh
		logins.Wait()
		require.Equal(t, guessBurst-1, int(p.of(from).Tokens()))
	})
}
