package settings

import (
	"io"
	"log/slog"

	"rollcall/internal/setting"
	"rollcall/internal/text/printable"
)

// NewLogger returns the logger for the settings log-level and log-format.
func NewLogger(w io.Writer, level, format string) (*slog.Logger, error) {
	var l slog.Level
	if err := l.UnmarshalText([]byte(level)); err != nil {
		return nil, setting.Errorf("log-level", "log-level is %q: it must be debug, info, warn or error", level)
	}
	opts := &slog.HandlerOptions{Level: l}
	switch format {
	case "text":
		return slog.New(slog.NewTextHandler(printable.Writer(w), opts)), nil
	case "json":
		return slog.New(slog.NewJSONHandler(printable.Writer(w), opts)), nil
	}
	return nil, setting.Errorf("log-format", "log-format is %q: it must be text or json", format)
}
