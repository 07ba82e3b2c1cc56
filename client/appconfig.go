package client

import (
	"cmp"
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"rollcall/naming"
)

// ConfigKey identifies a configuration in the client's namespace. An empty group means DEFAULT_GROUP.
type ConfigKey struct{ Group, DataID string }

// AppConfig is a configuration of an application. The client does not decrypt or parse its content.
type AppConfig struct {
	Key ConfigKey
	// Content is empty only if the configuration does not exist.
	Content string
	// Type is text, json, yaml, toml, xml, html or properties.
	Type string
	// Cached reports that the content is the copy on disk, and no server has confirmed it.
	Cached bool
}

// MD5 returns the checksum that identifies the content at a server, empty if there is no content.
func (a AppConfig) MD5() string {
	if a.Content == "" {
		return ""
	}
	return fmt.Sprintf("%x", md5.Sum([]byte(a.Content)))
}

// GetConfig reads a configuration from a server, or the gray release that matches the client. If no server
// can answer within [Config.CallTimeout], it returns the copy in [Config.CacheDir], marked as Cached.
// Errors are [ErrNoConfig] and those of [Client.Instances].
func (c *Client) GetConfig(ctx context.Context, key ConfigKey) (AppConfig, error) {
	k, err := c.configKey(key)
	if err != nil {
		return AppConfig{}, fmt.Errorf("get configuration: %w", err)
	}
	var got AppConfig
	err = c.request(ctx, func(ctx context.Context, conn connection) (err error) {
		for pauses := (backoff{min: c.cfg.BackoffMin, max: c.cfg.BackoffMax}); ; {
			if got, err = conn.config(ctx, k); !hasCode(err, codeBusy) || !pauses.wait(ctx) {
				return err
			}
		}
	})
	switch {
	case err == nil:
		c.saveConfig(k, got)
	case err != nil && !final(err) && !errors.Is(err, ErrClosed) && ctx.Err() == nil:
		if saved := cmp.Or(c.redo.configEntry(k).current(), c.copies.read(k)); saved != nil {
			c.log.Warn("no server answers, using the last configuration", "dataId", k.Grouped(), "err", err)
			got, err = *saved, nil
			got.Cached = true
		}
	}
	if err == nil && got.Content == "" {
		err = ErrNoConfig
	}
	if err != nil {
		return AppConfig{Key: ConfigKey{k.Group, k.Name}}, fmt.Errorf("get configuration %s: %w", k.Grouped(), err)
	}
	return got, nil
}

// PublishConfig creates or replaces a configuration with the key, content and type of a. It needs a
// connection, and blocks until a server has stored it.
func (c *Client) PublishConfig(ctx context.Context, a AppConfig) error { return c.publish(ctx, a, "") }

// CompareAndPublishConfig is PublishConfig if the configuration still has the checksum oldMD5, see
// [AppConfig.MD5]; an empty one only creates. Otherwise it returns [ErrConfigChanged]. Servers create a
// missing configuration whatever the checksum.
//
// The call is not repeated after a lost connection: after an error that is neither a [*ServerError] nor
// [ErrNotConnected], the content may be stored. [ModeHTTP] returns [ErrUnsupported], because its servers
// may ignore the checksum.
func (c *Client) CompareAndPublishConfig(ctx context.Context, a AppConfig, oldMD5 string) error {
	return c.publish(ctx, a, cmp.Or(oldMD5, "0")) // no content has this checksum
}

func (c *Client) publish(ctx context.Context, a AppConfig, oldMD5 string) error {
	k, err := c.configKey(a.Key)
	switch {
	case err != nil:
	case strings.TrimSpace(a.Content) == "":
		err = errors.New("field Content is blank: give it a text, or use RemoveConfig")
	case !utf8.ValidString(a.Content):
		err = errors.New("field Content is not valid UTF-8: convert it, or encode it as Base64")
	case !configTypes.MatchString(a.Type): // servers would store it as text
		err = fmt.Errorf("field Type is %q: it must be empty, text, json, yaml, toml, xml, html or properties", naming.Clip(a.Type))
	default:
		var last error
		err = c.request(ctx, func(ctx context.Context, conn connection) error {
			if oldMD5 == "" || last == nil || isRefusal(last) { // a repetition would conflict with its own write
				last = conn.publish(ctx, k, a, oldMD5)
			}
			return last
		})
	}
	if refusal, ok := errors.AsType[*ServerError](err); ok && strings.Contains(refusal.Message, "Cas publish fail") {
		err = fmt.Errorf("%w (%w)", ErrConfigChanged, err)
	}
	if err != nil {
		return fmt.Errorf("publish configuration %s: %w", k.Grouped(), err)
	}
	a.Type = cmp.Or(a.Type, "text")
	c.saveConfig(k, a)
	return nil
}

// saveConfig updates the copy on disk, unless a watch does that.
func (c *Client) saveConfig(k naming.ServiceKey, a AppConfig) {
	if c.redo.configEntry(k) == nil {
		c.copies.write(k, a)
	}
}

// RemoveConfig removes a configuration, and succeeds if there is none. It needs a connection.
func (c *Client) RemoveConfig(ctx context.Context, key ConfigKey) error {
	k, err := c.configKey(key)
	if err == nil {
		err = c.request(ctx, func(ctx context.Context, conn connection) error { return conn.removeConfig(ctx, k) })
	}
	if err != nil {
		return fmt.Errorf("remove configuration %s: %w", k.Grouped(), err)
	}
	c.copies.write(k, AppConfig{})
	return nil
}

var (
	configTypes  = regexp.MustCompile(`^(|text|json|yaml|toml|xml|html|properties|unset)$`)
	configDataID = regexp.MustCompile(`^[\w.:-]{1,256}$`)
	configGroup  = regexp.MustCompile(`^[\w.:-]{1,128}$`)
)

// configKey completes and validates a key. Servers refuse an invalid one with the code that also means "try again".
func (c *Client) configKey(key ConfigKey) (naming.ServiceKey, error) {
	k := c.complete(naming.ServiceKey{Group: key.Group, Name: key.DataID})
	const signs = "ASCII letters, digits and the signs _ - . :"
	switch {
	case !configDataID.MatchString(k.Name):
		return k, fmt.Errorf("field DataID is %q: it must have 1 to 256 %s", naming.Clip(k.Name), signs)
	case !configGroup.MatchString(k.Group):
		return k, fmt.Errorf("field Group is %q: it must have 1 to 128 %s", naming.Clip(k.Group), signs)
	}
	return k, nil
}
