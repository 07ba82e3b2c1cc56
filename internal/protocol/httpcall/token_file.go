package httpcall

import (
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"rollcall/internal/text/textfile"
)

// TokenFile is a file whose token another program replaces, as Kubernetes does. Safe for concurrent use.
type TokenFile struct {
	path string
	last atomic.Pointer[tokenReading]
}

type tokenReading struct {
	token string
	at    time.Time
}

// OpenTokenFile returns an error unless the file has a token now.
func OpenTokenFile(path string) (*TokenFile, error) {
	token, err := readToken(path)
	if err != nil {
		return nil, err
	}
	f := &TokenFile{path: path}
	f.last.Store(&tokenReading{token, time.Now()})
	return f, nil
}

// Token reads the file unless the last reading is younger than maxAge. It returns the last token if the file has
// none, because it may be in the middle of a write.
func (f *TokenFile) Token(maxAge time.Duration) string {
	last := f.last.Load()
	if time.Since(last.at) < maxAge {
		return last.token
	}
	token, err := readToken(f.path)
	if err != nil {
		token = last.token
	}
	f.last.CompareAndSwap(last, &tokenReading{token, time.Now()})
	return token
}

func readToken(path string) (string, error) {
	line, err := textfile.Line(path)
	token := strings.TrimSpace(line)
	if err == nil && token == "" {
		err = fmt.Errorf("%s has only spaces: it must have a token", path)
	}
	return token, err
}
