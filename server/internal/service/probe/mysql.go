package probe

import (
	"bufio"
	"bytes"
	"context"
	"database/sql/driver"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"

	"github.com/go-sql-driver/mysql"
)

const mysqlPort = 3306

// Of the MySQL client/server protocol.
const (
	mysqlHeader   = 4 // bytes before a packet: its length in three, then its number
	mysqlProtocol = 10
	mysqlError    = 0xff
	mysqlTLS      = 0x0800 // CLIENT_SSL
)

// refusedLogins has the errors with which a working MySQL or MariaDB server refuses this client
// (manuals: server error message reference).
//
//nolint:gochecknoglobals // constants
var refusedLogins = map[uint16]string{
	1044: "access denied", 1045: "access denied", 1698: "access denied",
	1049: "unknown database",
	1129: "this node is blocked; run FLUSH HOSTS, or TRUNCATE performance_schema.host_cache",
	1130: "this node may not connect",
	1226: "the account has reached a limit",
	1251: "unknown authentication method", 1524: "unknown authentication method",
	1820: "the password has expired", 1862: "the password has expired",
	3118: "the account is locked", 3955: "the account is locked", 4150: "the account is locked", 4151: "the account is locked",
	3159: "the server requires TLS",
}

// isMySQLGreeting reports whether the first five bytes from a server are those of MySQL.
func isMySQLGreeting(head []byte) bool {
	return head[0] > 0 && head[1]|head[2]|head[3] == 0 && (head[mysqlHeader] == mysqlProtocol || head[mysqlHeader] == mysqlError)
}

// peekedConn is a connection whose first bytes are in a buffer.
type peekedConn struct {
	net.Conn
	r *bufio.Reader
}

func (c peekedConn) Read(b []byte) (int, error) { return c.r.Read(b) }

// lacksTLS reports whether the greeting of a server offers no TLS. It leaves errors to the driver.
func lacksTLS(r *bufio.Reader) bool {
	head, err := r.Peek(mysqlHeader + 1)
	if err != nil || !isMySQLGreeting(head) || head[mysqlHeader] != mysqlProtocol {
		return false
	}
	packet, _ := r.Peek(mysqlHeader + int(head[0]))
	const flags = 13 // after the version: the id of the connection, a salt and a filler
	_, rest, _ := bytes.Cut(packet[mysqlHeader:], []byte{0})
	return len(rest) >= flags+2 && binary.LittleEndian.Uint16(rest[flags:])&mysqlTLS == 0
}

// mysql logs in, runs the command and logs out: a server blocks hosts that break off handshakes.
func (p *Prober) mysql(a attempt) Result {
	ctx, cancel := context.WithDeadline(p.ctx, a.deadline)
	defer cancel()
	plain, err := p.dial(ctx, a.Endpoint)
	if err != nil {
		return failure(err, false)
	}
	defer p.watch(plain).close()
	_ = plain.SetDeadline(a.deadline) // a closed connection fails in the handshake
	peeked := peekedConn{plain, bufio.NewReader(plain)}
	checker := a.Settings.Value()
	cfg := mysqlConfig(a.Endpoint, peeked)
	cfg.User = checker.User
	cfg.Passwd = checker.Password
	cfg.TLS = a.tlsConfig()
	noTLS := checker.TLS && lacksTLS(peeked.r)
	if noTLS { // a refused login completes the handshake, and sends no credentials in the clear
		cfg.User, cfg.Passwd, cfg.TLS = "rollcall-needs-tls", "", nil
	}
	conn, err := connectMySQL(ctx, cfg)
	if err == nil {
		defer func() { _ = conn.Close() }()
	}
	switch {
	case noTLS:
		return mysqlFailure(mysql.ErrNoTLS)
	case err != nil:
		return mysqlFailure(err)
	case strings.TrimSpace(checker.Command) == "":
		return Result{Class: Passed}
	}
	return runMySQL(ctx, conn.(driver.QueryerContext), checker.Command)
}

// mysqlConfig returns the settings of the driver for an open connection.
func mysqlConfig(e Endpoint, conn net.Conn) *mysql.Config {
	cfg := mysql.NewConfig()
	cfg.Net = "tcp"
	cfg.Addr = e.Address()
	cfg.Logger = &mysql.NopLogger{}
	cfg.DialFunc = func(context.Context, string, string) (net.Conn, error) { return conn, nil }
	return cfg
}

func connectMySQL(ctx context.Context, cfg *mysql.Config) (driver.Conn, error) {
	connector, err := mysql.NewConnector(cfg)
	if err != nil {
		return nil, &badSettings{error: err}
	}
	return connector.Connect(ctx)
}

// runMySQL runs a command and reads all its rows: an error can follow any of them.
func runMySQL(ctx context.Context, conn driver.QueryerContext, command string) Result {
	rows, err := conn.QueryContext(ctx, command, nil)
	if err != nil {
		return mysqlFailure(err)
	}
	r, row := Result{Class: Passed}, make([]driver.Value, len(rows.Columns()))
	for err = rows.Next(row); err == nil; err = rows.Next(row) {
		if showsReadOnly(row) {
			r = Result{Class: Failed, Text: "read_only is ON"}
		}
	}
	if closed := rows.Close(); errors.Is(err, io.EOF) { // Close reads the further results of a procedure
		err = closed
	}
	if err != nil {
		return mysqlFailure(err)
	}
	return r
}

// showsReadOnly reports whether a row of SHOW VARIABLES has the variable read_only with the value ON.
func showsReadOnly(row []driver.Value) bool {
	return len(row) == 2 && strings.EqualFold(fmt.Sprintf("%s %s", row[0], row[1]), "read_only ON")
}

// mysqlFailure returns the result for an error. It omits the server's message, which can contain data.
func mysqlFailure(err error) Result {
	if errors.Is(err, mysql.ErrUnknownPlugin) || errors.Is(err, mysql.ErrCleartextPassword) || errors.Is(err, mysql.ErrOldPassword) {
		return Result{Class: Misconfigured, Text: "the authentication method of the account is not supported"}
	}
	if errors.Is(err, mysql.ErrNoTLS) {
		return Result{Class: Misconfigured, Text: "the server does not offer TLS"}
	}
	answer, ok := errors.AsType[*mysql.MySQLError](err)
	if !ok {
		return failure(err, true)
	}
	text := fmt.Sprint("MySQL error ", answer.Number)
	if why, ok := refusedLogins[answer.Number]; ok {
		return Result{Class: Misconfigured, Text: text + ": " + why}
	}
	return Result{Class: Degraded, Text: text}
}
