package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"rollcall/internal/protocol/namingform"
	"rollcall/internal/wire"
	"rollcall/naming"
)

// Settings are an operator's settings for a service.
type Settings struct {
	// ProtectThreshold is the share of healthy instances, from 0 to 1, at or below which
	// servers show all instances as healthy.
	ProtectThreshold float64
	// Metadata of the service; nil for none.
	Metadata map[string]string
	// Ephemeral is the kind of the service's instances. CreateService sets it on servers
	// from 2.0 on; UpdateService does not change it.
	Ephemeral bool
}

// CreateService creates a service without instances. A server refuses an existing one with
// a [*ServerError]. Like the other operations on services, it calls a server over HTTP and
// blocks until the answer. Other errors are [ErrNotConnected], the end of ctx, and an
// invalid name.
func (c *Client) CreateService(ctx context.Context, svc naming.ServiceKey, s Settings) error {
	return c.maintain(ctx, "create", http.MethodPost, svc, &s, nil)
}

// UpdateService replaces a service's settings, including all of its metadata.
func (c *Client) UpdateService(ctx context.Context, svc naming.ServiceKey, s Settings) error {
	return c.maintain(ctx, "update", http.MethodPut, svc, &s, nil)
}

// DeleteService deletes a service, which must have no instances.
func (c *Client) DeleteService(ctx context.Context, svc naming.ServiceKey) error {
	return c.maintain(ctx, "delete", http.MethodDelete, svc, nil, nil)
}

// ServiceSettings returns a service's settings.
func (c *Client) ServiceSettings(ctx context.Context, svc naming.ServiceKey) (Settings, error) {
	var detail struct {
		Threshold wire.Float    `json:"protectThreshold"`
		Metadata  wire.Metadata `json:"metadata"`
		Ephemeral wire.Bool     `json:"ephemeral"`
	}
	if err := c.maintain(ctx, "show", http.MethodGet, svc, nil, &detail); err != nil {
		return Settings{}, err
	}
	s := Settings{ProtectThreshold: detail.Threshold.Value, Ephemeral: detail.Ephemeral.Value}
	if len(detail.Metadata) > 0 {
		s.Metadata = detail.Metadata
	}
	return s, nil
}

func (c *Client) maintain(ctx context.Context, verb, method string, svc naming.ServiceKey, s *Settings, into any) error {
	key, err := c.key(svc)
	if err == nil && s != nil {
		err = namingform.CheckEncoding(s.Metadata)
	}
	if err != nil {
		return fmt.Errorf("%s service %s: %w", verb, svc.Grouped(), err)
	}
	q := url.Values{"namespaceId": {key.Namespace}, "groupName": {key.Group}, "serviceName": {key.Name}}
	if s != nil {
		q.Set("protectThreshold", strconv.FormatFloat(s.ProtectThreshold, 'g', -1, 64))
		q.Set("ephemeral", strconv.FormatBool(s.Ephemeral))
		q.Set("metadata", namingform.Metadata(s.Metadata))
	}
	err = c.request(ctx, func(ctx context.Context, conn connection) error {
		to := conn.state().server
		return firstSupported(
			func() error { return c.callResult(ctx, to, method, "/v2/ns/service", q, into) },
			func() error { return c.call(ctx, to, method, "/v1/ns/service", q, into) },
			func() error { return c.callResult(ctx, to, method, "/v3/admin/ns/service", q, into) },
		)
	})
	if err != nil {
		return fmt.Errorf("%s service %s: %w", verb, key.Grouped(), err)
	}
	return nil
}

// ChangeInstance overrides values of an instance, as an operator does. The override applies
// to later registrations as well, and expires some time after the instance is removed
// (semantics.md M2 to M4). Metadata, if not nil, replaces the metadata of earlier overrides.
// The instance must exist. ChangeInstance blocks and fails like the operations on services.
func (c *Client) ChangeInstance(ctx context.Context, svc naming.ServiceKey, i naming.InstanceKey, change naming.Change) error {
	key, err := c.key(svc)
	if err == nil {
		err = namingform.CheckEncoding(change.Metadata)
	}
	if err == nil && change.Until != nil {
		err = fmt.Errorf("%w: the Nacos endpoints take no end time", ErrUnsupported)
	}
	if err != nil {
		return fmt.Errorf("change %s in %s: %w", i.Address(), svc.Grouped(), err)
	}
	if i.Cluster == "" {
		i.Cluster = naming.DefaultCluster
	}
	q := namingform.Address(key, i)
	if change.Weight != nil {
		q.Set("weight", strconv.FormatFloat(*change.Weight, 'g', -1, 64))
	}
	if change.Enabled != nil {
		q.Set("enabled", strconv.FormatBool(*change.Enabled))
	}
	if change.Metadata != nil {
		q.Set("metadata", namingform.Metadata(change.Metadata))
	}
	err = c.request(ctx, func(ctx context.Context, conn connection) error {
		to := conn.state().server
		return firstSupported(
			func() error { return c.call(ctx, to, http.MethodPatch, namingform.PathInstance, q, nil) },
			func() error { return c.changeV3(ctx, to, key, q) },
		)
	})
	if err != nil {
		return fmt.Errorf("change %s in %s: %w", i.Address(), key.Grouped(), err)
	}
	return nil
}

// changeV3 is ChangeInstance for servers of 3.x without the older paths. They reset missing
// values to the default, so it queries the current values first.
func (c *Client) changeV3(ctx context.Context, to server, key naming.ServiceKey, change url.Values) error {
	const path = "/v3/admin/ns/instance"
	q := url.Values{
		"namespaceId": {key.Namespace}, "groupName": {key.Group}, "serviceName": {key.Name},
		"ip": change["ip"], "port": change["port"], "clusterName": change["clusterName"],
	}
	var now struct {
		Weight  wire.Float `json:"weight"`
		Enabled wire.Bool  `json:"enabled"`
	}
	if err := c.callResult(ctx, to, http.MethodGet, path, q, &now); err != nil {
		return err
	}
	q.Set("weight", strconv.FormatFloat(now.Weight.Or(1), 'g', -1, 64))
	q.Set("enabled", strconv.FormatBool(now.Enabled.Or(true)))
	for _, name := range []string{"weight", "enabled", "metadata"} {
		if v, ok := change[name]; ok {
			q[name] = v
		}
	}
	return c.callResult(ctx, to, http.MethodPut, path+"/partial", q, nil)
}

// firstSupported makes the first of several calls that the server has a path for.
func firstSupported(calls ...func() error) error {
	var errs []error
	for _, call := range calls {
		err := call()
		if !unsupported(err) {
			return err
		}
		errs = append(errs, err)
	}
	return errors.Join(append(errs, ErrUnsupported)...)
}

// unsupported reports whether err says that the server has no such path, or has disabled it.
func unsupported(err error) bool {
	refusal, refused := errors.AsType[*ServerError](err)
	if !refused {
		return false
	}
	switch refusal.Status {
	case http.StatusNotFound:
		return refusal.Code == http.StatusNotFound // with another code the service or instance is missing
	case http.StatusGone, http.StatusMethodNotAllowed, http.StatusNotImplemented:
		return true
	}
	return false
}

// callResult makes a call of the v2 and v3 APIs, which wrap the answer in a result.
func (c *Client) callResult(ctx context.Context, to server, method, path string, q url.Values, into any) error {
	var result struct {
		Code    wire.Int        `json:"code"`
		Message wire.Str        `json:"message"`
		Data    json.RawMessage `json:"data"`
	}
	if err := c.call(ctx, to, method, path, q, &result); err != nil {
		return err
	}
	if result.Code != wire.CodeSuccess {
		return &ServerError{
			Server: to.String(), Request: method + " " + path, Code: int(result.Code), Status: http.StatusOK, Message: string(result.Message),
		}
	}
	if into == nil {
		return nil
	}
	if err := json.Unmarshal(result.Data, into); err != nil {
		return fmt.Errorf("decode the answer of %s to %s %s: %w", to, method, path, err)
	}
	return nil
}
