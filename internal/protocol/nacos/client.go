package nacos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"sync/atomic"
)

// Call requests a path below the context path, and decodes the JSON of the answer into into, unless that is nil.
// A *[]byte gets the body. The error is [errors.ErrUnsupported] if the server lacks the endpoint or its subject.
type Call func(ctx context.Context, method, path string, form url.Values, into any) error

// Client calls one server. It is safe for concurrent use.
type Client struct {
	call Call
	api  atomic.Int32 // a dialect; 0: unknown
}

// New returns a client. Read a list before any call about a single service, namespace or role.
func New(call Call) *Client { return &Client{call: call} }

// dialect is the version of an API.
type dialect int32

const (
	v1 dialect = 1
	v3 dialect = 3
)

func (d dialect) other() dialect {
	if d == v1 {
		return v3
	}
	return v1
}

// pick returns the path or the parameter that a dialect has.
func (d dialect) pick(inV1, inV3 string) string {
	if d == v1 {
		return inV1
	}
	return inV3
}

// dialect returns the API that has answered last. v3 is the first guess, because its lists have no contents.
func (c *Client) dialect() dialect { return cmp.Or(dialect(c.api.Load()), v3) }

func (c *Client) pick(inV1, inV3 string) string { return c.dialect().pick(inV1, inV3) }

// either calls read with the dialect of the server. It also tries the other one while that is unknown, and when an
// upgrade has removed the endpoint. The error is that of the endpoint which the server has.
func (c *Client) either(read func(dialect) error) error {
	known, d := c.api.Load() != 0, c.dialect()
	err := read(d)
	mayBeWrongGuess := err != nil && !known && !errors.Is(err, context.DeadlineExceeded)
	if unsupported(err) || mayBeWrongGuess {
		d = d.other()
		status, _ := refusal(err)
		otherErr := read(d)
		// An error without an HTTP status does not show that the server has the first endpoint.
		otherSaysMore := status == 0 && !unsupported(otherErr)
		if otherErr == nil || unsupported(err) || otherSaysMore {
			err = otherErr
		}
	}
	if err == nil {
		c.api.Store(int32(d))
	}
	return err
}

func (c *Client) get(ctx context.Context, path string, query url.Values, into any) error {
	return c.call(ctx, http.MethodGet, path, query, into)
}

func unsupported(err error) bool { return errors.Is(err, errors.ErrUnsupported) }

// refusal returns the HTTP status and the Nacos code in an error of a [Call], or zeros.
func refusal(err error) (status, code int) {
	var answer interface{ Refusal() (status, code int) }
	if errors.As(err, &answer) {
		return answer.Refusal()
	}
	return 0, 0
}

// State is what Nacos 1 and 2 tell about themselves.
type State struct {
	Version string
	Auth    string `json:"auth_enabled"`
}

// State returns the state of the server. It is empty for Nacos 3, which does not serve it at this port.
func (c *Client) State(ctx context.Context) (s State, err error) {
	if dialect(c.api.Load()) != v3 {
		err = c.get(ctx, "/v1/console/server/state", nil, &s)
	}
	return s, err
}

// Before reports whether the version is known, and older than the given one.
func (s State) Before(version ...int) bool {
	v := make([]int, 3)
	n, _ := fmt.Sscanf(s.Version, "%d.%d.%d", &v[0], &v[1], &v[2])
	return n == len(v) && slices.Compare(v, version) < 0
}

// LacksBatches reports whether the server is too old to take the copies of a link.
func (s State) LacksBatches() bool { return s.Before(2, 1, 1) }
