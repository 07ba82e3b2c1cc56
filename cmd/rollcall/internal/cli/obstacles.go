package cli

import (
	"errors"
	"strings"

	"rollcall/api"
	"rollcall/internal/text/printable"
)

// ErrUnsafe is the result of a drain whose process is not safe to stop, although nothing is left to wait for. The
// program exits with 4.
var ErrUnsafe = errors.New("not safe to stop")

// ObstacleText joins the texts of the obstacles that a server has reported.
func ObstacleText(obstacles []api.Obstacle) string {
	return strings.Join(NamesOf(obstacles, func(o api.Obstacle) string { return printable.Text(o.Text) }), "; ")
}
