package webhook

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"rollcall/internal/text/textfile"
	"rollcall/internal/text/yamlfile"
	"rollcall/naming"
)

// The events that a webhook can select.
const (
	eventConfig   = "config"
	eventProposal = "proposal"
	eventProblem  = "problem"
	eventOperator = "operator"
)

const maxConsoleURL = 200

var validName = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]{0,31}$`)

// Config is one webhook.
type Config struct {
	name, kind string
	url        *url.URL // a credential, like secrets
	secrets    []string
	namespaces []string // nil: all, and what belongs to none
	events     []string
	consoleURL string
	mistake    error // that does not keep a node from starting
}

func (c *Config) selects(event, namespace string) bool {
	return slices.Contains(c.events, event) && c.covers(namespace)
}

func (c *Config) covers(namespace string) bool {
	return c.namespaces == nil || slices.Contains(c.namespaces, namespace)
}

// digest is equal for equal webhooks.
func (c *Config) digest() string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q %q %q",
		c.kind, c.url.String(), c.secrets, c.namespaces, c.events, c.consoleURL)))
}

// ReadFile returns the webhooks of a YAML file; none for an empty path or file. Its error has the first faults of each
// webhook, and quotes no URL or secret.
func ReadFile(path string) (configs []Config, _ error) {
	if path == "" {
		return nil, nil
	}
	values, err := yamlfile.ReadMembers(path)
	for _, v := range values {
		c, fault := readWebhook(v)
		configs, err = append(configs, c), errors.Join(err, fault)
	}
	if err != nil {
		return nil, fmt.Errorf("webhooks-file: %w", err)
	}
	return configs, nil
}

// Validate returns the errors of [ReadFile], and the mistakes with which a node still starts.
func Validate(path string) error {
	configs, err := ReadFile(path)
	for _, c := range configs {
		err = errors.Join(err, c.mistake)
	}
	return err
}

// fileEntry is a webhook as its file has it.
type fileEntry struct {
	Type       string        `yaml:"type"`
	URLFile    string        `yaml:"url-file"`
	SecretFile string        `yaml:"secret-file"`
	Namespaces yamlfile.List `yaml:"namespaces"`
	Events     yamlfile.List `yaml:"events"`
	ConsoleURL string        `yaml:"console-url"`
}

func readWebhook(v yamlfile.Value) (Config, error) {
	c := Config{name: v.Key, events: []string{eventConfig, eventProposal, eventProblem}}
	if !validName.MatchString(c.name) {
		return c, v.Errorf("the name of a webhook must have up to 32 lowercase letters, digits, hyphens and underscores")
	}
	values, err := v.Members()
	if err != nil {
		return c, err
	}
	var entry fileEntry
	if err := v.Decode(&entry); err != nil {
		return c, err
	}
	c.kind, c.namespaces, c.consoleURL = entry.Type, entry.Namespaces, entry.ConsoleURL
	if entry.Events != nil {
		c.events = entry.Events
	}
	var errs []error
	check := func(key string, read func(given bool) error) {
		at, n := v, slices.IndexFunc(values, func(m yamlfile.Value) bool { return m.Key == key })
		if n >= 0 {
			at = values[n]
		}
		if err := read(n >= 0); err != nil {
			errs = append(errs, at.Errorf("%s.%s %w", c.name, key, err))
		}
	}
	check("type", c.checkType)
	check("url-file", func(bool) error { return c.readURL(entry.URLFile) })
	check("secret-file", func(given bool) error { return c.readSecrets(entry.SecretFile, given) })
	check("namespaces", c.checkNamespaces)
	check("events", c.checkEvents)
	check("console-url", c.checkConsoleURL)
	fatal := len(errs)
	check("namespaces", c.checkNamespaceIDs)
	c.mistake = errors.Join(errs[fatal:]...)
	return c, errors.Join(errs[:fatal]...)
}

func (c *Config) checkType(bool) error {
	c.kind = strings.ToLower(c.kind)
	if formats()[c.kind].request != nil {
		return nil
	}
	return fmt.Errorf("is %.20q: it must be one of %s", c.kind, strings.Join(slices.Sorted(maps.Keys(formats())), ", "))
}

// readWords returns the words of a file. Its error lacks the path, which may be the credential itself by mistake.
func readWords(path, what string) ([]string, error) {
	advice := "it must be the path of a text file that has " + what
	if path == "" {
		return nil, errors.New("is missing: " + advice)
	}
	text, err := textfile.Read(path)
	if ofPath, ok := errors.AsType[*fs.PathError](err); ok {
		return nil, fmt.Errorf("cannot be read (%w): %s", ofPath.Err, advice)
	}
	words := strings.Fields(text)
	if err != nil || len(words) == 0 {
		return nil, errors.New("is empty, or cannot be read as text: " + advice)
	}
	return words, nil
}

func (c *Config) readURL(path string) error {
	words, err := readWords(path, "the URL")
	if err != nil {
		return err
	}
	c.url = parseURL(words[0])
	if c.url == nil || len(words) > 1 {
		return errors.New("must have nothing but one URL that begins with https:// or http://")
	}
	return nil
}

// parseURL returns nil unless a text is an HTTP URL.
func parseURL(text string) *url.URL {
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" {
		return nil
	}
	if u.Scheme != "https" && u.Scheme != "http" {
		return nil
	}
	return u
}

func (c *Config) readSecrets(path string, given bool) (err error) {
	f := formats()[c.kind]
	switch {
	case f.request == nil, !given && c.kind != standard:
		return nil
	case f.maxSecrets == 0:
		return fmt.Errorf("has no effect, because %s checks no signature: remove it", c.kind)
	}
	if c.secrets, err = readWords(path, "the secret"); err != nil {
		return err
	}
	if len(c.secrets) > f.maxSecrets {
		return fmt.Errorf("has %d words: it must have at most %d, and nothing but secrets", len(c.secrets), f.maxSecrets)
	}
	for _, secret := range c.secrets {
		encoded, prefixed := strings.CutPrefix(secret, "whsec_")
		key, err := base64.StdEncoding.DecodeString(encoded)
		wellFormed := prefixed && err == nil && len(key) >= 24 && len(key) <= 64
		if c.kind == standard && !wellFormed {
			return errors.New("must have whsec_ and 24 to 64 bytes in Base64; " +
				"`echo whsec_$(openssl rand -base64 32)` prints such a secret")
		}
	}
	return nil
}

func (c *Config) checkNamespaces(given bool) error {
	lacksIDs := len(c.namespaces) == 0 || slices.Contains(c.namespaces, "") || slices.Contains(c.namespaces, "*")
	if given && lacksIDs {
		return errors.New("must list the IDs of namespaces, such as [prod]; remove the key to select all")
	}
	slices.Sort(c.namespaces)
	return nil
}

func (c *Config) checkNamespaceIDs(bool) error {
	for _, id := range c.namespaces {
		if naming.CheckNamespace(id) != nil {
			return fmt.Errorf("has %.40q: an ID is a short word of ASCII letters, digits, _ and -; "+
				"list those that `rollcall namespace list` shows, without patterns", id)
		}
	}
	return nil
}

func (c *Config) checkEvents(bool) error {
	known := []string{eventConfig, eventProposal, eventProblem, eventOperator}
	for n, event := range c.events {
		c.events[n] = strings.ToLower(event)
		if !slices.Contains(known, c.events[n]) {
			return fmt.Errorf("has %.20q: the events are %s", event, strings.Join(known, ", "))
		}
	}
	if len(c.events) == 0 {
		return errors.New("is empty: list some of " + strings.Join(known, ", "))
	}
	slices.Sort(c.events)
	return nil
}

func (c *Config) checkConsoleURL(bool) error {
	if c.consoleURL == "" {
		return nil
	}
	u := parseURL(strings.TrimSuffix(c.consoleURL, "#/"))
	if u == nil || u.User != nil || cmp.Or(u.RawQuery, u.Fragment) != "" || len(c.consoleURL) > maxConsoleURL ||
		!strings.HasSuffix(strings.TrimSuffix(u.Path, "/"), "/console") {
		return errors.New("must be the address of the console, such as https://rollcall.example.com/console/")
	}
	c.consoleURL = strings.TrimSuffix(u.String(), "/") + "/"
	return nil
}
