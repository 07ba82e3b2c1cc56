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

// Errors of MySQL servers (manual: server error message reference).
const (
	tooManyConnections     = 1040
	tooManyUserConnections = 1203
	accessDenied           = 1045
	unknownDatabase        = 1049
	unknownPlugin          = 1251
)

// mysql logs in, runs the command and logs out: a server blocks hosts that only connect.
func (p *prober) mysql(ctx context.Context, e endpoint) Result {
	cfg, checker := mysql.NewConfig(), e.checker.Value()
	cfg.User, cfg.Passwd, cfg.Net, cfg.Addr, cfg.Logger = checker.User, checker.Password, "tcp", e.address(), &mysql.NopLogger{}
	connected := false
	cfg.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) {
		conn, err := p.dial(ctx, e)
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

func mysqlFailure(err error, connected bool) Result {
	said := (*mysql.MySQLError)(nil)
	if !errors.As(err, &said) {
		return failure(err, connected)
	}
	switch said.Number {
	case accessDenied, unknownDatabase, unknownPlugin:
		return Result{Class: Misconfigured, Text: said.Message}
	case tooManyConnections, tooManyUserConnections:
	}
	return Result{Class: Degraded, Text: said.Message}
}
