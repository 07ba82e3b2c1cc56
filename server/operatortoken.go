package server

import (
	"crypto/rand"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"rollcall/api"
	"rollcall/internal/system/durable"
)

// A node writes these files into its data folder at each start.
const (
	operatorTokenFile   = "operator-token"
	operatorAddressFile = "operator-address" // of the HTTP listener
)

// newOperatorToken writes a new token with all permissions and the address of the node, for the command line on the same machine.
func newOperatorToken(dataDir, address string) (string, error) {
	token := operatorTokenStart(address) + api.ProvenToken + rand.Text() + rand.Text()
	if err := durable.WriteLine(filepath.Join(dataDir, operatorTokenFile), []byte(token)); err != nil {
		return "", fmt.Errorf("data-dir: %w", err)
	}
	if err := durable.WriteLine(filepath.Join(dataDir, operatorAddressFile), []byte(address)); err != nil {
		return "", fmt.Errorf("data-dir: %w", err)
	}
	return token, nil
}

// OperatorAddress returns the HTTP address at which this machine reaches the node that was last started with a
// data folder; empty: there was none, or the folder cannot be read.
func OperatorAddress(dataDir string) string {
	token, _ := os.ReadFile(filepath.Join(dataDir, operatorTokenFile))
	parts := strings.SplitN(string(token), "-", 3)
	if len(parts) < 3 {
		return ""
	}
	if _, err := strconv.ParseUint(parts[1], 10, 16); err != nil {
		return ""
	}
	// A node that listens on all addresses is reached over loopback.
	written, _ := os.ReadFile(filepath.Join(dataDir, operatorAddressFile))
	if at, err := netip.ParseAddrPort(string(written)); err == nil && !at.Addr().IsUnspecified() && strconv.Itoa(int(at.Port())) == parts[1] {
		return at.String()
	}
	return net.JoinHostPort("127.0.0.1", parts[1])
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
