package checks

import (
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"

	"github.com/go-sql-driver/mysql"
)

// refusedLogins has the errors with which a working MySQL or MariaDB server refuses this client
// (manuals: server error message reference).
//
//nolint:gochecknoglobals // constants
var refusedLogins = map[uint16]string{
	1044: "access denied", 1045: "access denied", 1698: "access denied",
	1049: "unknown database",
	1129: "this node is blocked", 1130: "this node may not connect",
	1226: "the account has reached a limit",
	1251: "unknown authentication method", 1524: "unknown authentication method",
	1820: "the password has expired", 1862: "the password has expired",
	3118: "the account is locked", 3955: "the account is locked", 4150: "the account is locked", 4151: "the account is locked",
	3159: "the server requires TLS",
}

// mysql logs in, runs the command and logs out: a server blocks hosts that only connect.
func (p *prober) mysql(a attempt) Result {
	ctx, cancel := context.WithDeadline(p.ctx, a.deadline)
	defer cancel()
	cfg, checker := mysql.NewConfig(), a.settings.Value()
	cfg.User, cfg.Passwd, cfg.Net, cfg.Addr, cfg.Logger = checker.User, checker.Password, "tcp", a.address(), &mysql.NopLogger{}
	cfg.TLS = a.tlsConfig()
	connected := false
	cfg.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) {
		conn, err := p.dial(ctx, a.endpoint)
		connected = err == nil
		return conn, err
	}
	connector, err := mysql.NewConnector(cfg)
	if err != nil {
		return failure(&badSettings{err}, false)
	}
	conn, err := connector.Connect(ctx)
	if err != nil {
		return mysqlFailure(err, connected)
	}
	defer func() { _ = conn.Close() }()
	if strings.TrimSpace(checker.Command) == "" {
		return Result{Class: Passed}
	}
	rows, err := conn.(driver.QueryerContext).QueryContext(ctx, checker.Command, nil)
	if err != nil {
		return mysqlFailure(err, true)
	}
	defer func() { _ = rows.Close() }()
	row := make([]driver.Value, len(rows.Columns()))
	if err := rows.Next(row); err != nil && !errors.Is(err, io.EOF) {
		return mysqlFailure(err, true)
	}
	if len(row) == 2 && fmt.Sprintf("%s %s", row[0], row[1]) == "read_only ON" {
		return Result{Class: Failed, Text: "read_only is ON"}
	}
	return Result{Class: Passed}
}

// mysqlFailure returns the result for an error. It omits the server's message, which can contain data.
func mysqlFailure(err error, connected bool) Result {
	if errors.Is(err, mysql.ErrUnknownPlugin) || errors.Is(err, mysql.ErrCleartextPassword) || errors.Is(err, mysql.ErrOldPassword) {
		return Result{Class: Misconfigured, Text: "the authentication method of the account is not supported"}
	}
	if errors.Is(err, mysql.ErrNoTLS) {
		return Result{Class: Misconfigured, Text: "the server does not offer TLS"}
	}
	answer, ok := errors.AsType[*mysql.MySQLError](err)
	if !ok {
		return failure(err, connected)
	}
	text := fmt.Sprint("MySQL error ", answer.Number)
	if why, ok := refusedLogins[answer.Number]; ok {
		return Result{Class: Misconfigured, Text: text + ": " + why}
	}
	return Result{Class: Degraded, Text: text}
}
