package cli

import (
	"errors"
	"strings"

	"rollcall/api"
	"rollcall/internal/text/printable"
)

// ErrLastInstance is the result of a drain that has left the last instance of a service in traffic. The program exits
// with 4.
var ErrLastInstance = errors.New("not drained")

// ObstacleText joins the texts of the obstacles that a server has reported.
func ObstacleText(obstacles []api.Obstacle) string {
	return strings.Join(NamesOf(obstacles, func(o api.Obstacle) string { return printable.Text(o.Text) }), "; ")
}
