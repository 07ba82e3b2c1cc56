package server

import (
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"

	"rollcall/api"
)

// operatorTokenFile is in the data folder of a running node.
const operatorTokenFile = "operator-token"

// newOperatorToken writes a new token with all permissions, for the command line on the same machine.
func newOperatorToken(dataDir, address string) (string, error) {
	token := operatorTokenStart(address) + api.ProvenToken + rand.Text() + rand.Text()
	if err := writePrivate(filepath.Join(dataDir, operatorTokenFile), []byte(token)); err != nil {
		return "", fmt.Errorf("data-dir: %w", err)
	}
	return token, nil
}

// OperatorToken returns the token with all permissions for the node on this machine with a data folder and
// an HTTP address; empty: it is another node's folder, or cannot be read.
func OperatorToken(dataDir, address string) string {
	token, err := os.ReadFile(filepath.Join(dataDir, operatorTokenFile))
	if err != nil || !strings.HasPrefix(string(token), operatorTokenStart(address)) {
		return ""
	}
	return string(token)
}

func operatorTokenStart(address string) string {
	_, port, _ := net.SplitHostPort(address)
	return "operator-" + port + "-"
}
