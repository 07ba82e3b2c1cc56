package ai

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"maps"
	"regexp"
	"slices"
	"strings"

	"rollcall/internal/config/passwords"
)

// launch is a member of mcpServers, which tells a client of MCP how to call or to start a server.
type launch struct {
	Type    string            `json:"type,omitempty"`
	URL     string            `json:"url,omitempty"`
	Headers map[string]scalar `json:"headers,omitempty"`
	Command string            `json:"command,omitempty"`
	Args    []scalar          `json:"args,omitempty"`
	Env     map[string]scalar `json:"env,omitempty"`
	Dir     string            `json:"cwd,omitempty"`
}

// scalar is a string that its author may have written as a number or a boolean.
type scalar string

// UnmarshalJSON implements [json.Unmarshaler].
func (s *scalar) UnmarshalJSON(text []byte) error {
	if json.Unmarshal(text, (*string)(s)) != nil {
		*s = scalar(text)
	}
	return nil
}

// clientConfig returns the JSON text that connects a client to the server; empty if there is no way.
func (s *Server) clientConfig(m *masker) string {
	servers := s.launches(m)
	if len(servers) == 0 {
		return ""
	}
	for name, l := range servers {
		servers[name] = m.launch(l)
	}
	text := encode(map[string]any{"mcpServers": servers})
	_ = text.Indent(jsontext.WithIndent("  ")) // it is valid
	return string(text)
}

func (s *Server) launches(m *masker) map[string]launch {
	if endpoints, transport := s.Callable(); len(endpoints) > 0 {
		headers := member[[]Object](Object{"headers": endpoints[0].Headers}, "headers")
		return map[string]launch{s.Name: {Type: transport, URL: endpoints[0].URL(), Headers: valuesOf(headers)}}
	}
	if !s.Local() {
		return nil
	}
	// The Nacos console stores a whole configuration, and the SDKs whatever their caller passes.
	declared := member[map[string]launch](s.Description.Object("localServerConfig"), "mcpServers")
	if len(declared) == 0 {
		declared = map[string]launch{s.Name: member[launch](s.Description, "localServerConfig")}
	}
	maps.DeleteFunc(declared, func(_ string, l launch) bool { return l.Command == "" && l.URL == "" })
	if len(declared) > 0 {
		return declared
	}
	for _, p := range s.Description.Objects("packages") {
		if l := launchPackage(p, m); l.Command != "" {
			return map[string]launch{s.Name: l}
		}
	}
	return nil
}

// launchPackage returns the command for a package of the official MCP registry; none if its type is unknown.
func launchPackage(p Object, m *masker) launch {
	l := launch{Env: valuesOf(p.Objects("environmentVariables"))}
	id := p.Text("identifier")
	separator := "@"
	var options []scalar
	switch p.Text("registryType") {
	case "npm":
		l.Command = "npx"
		options = []scalar{"-y"}
	case "pypi":
		l.Command = "uvx"
	case "oci", "docker":
		l.Command = "docker"
		separator = ":"
		options = []scalar{"run", "-i", "--rm"}
		for _, name := range slices.Sorted(maps.Keys(l.Env)) {
			options = append(options, "-e", scalar(name))
		}
	}
	if l.Command == "" || id == "" {
		return launch{}
	}
	// A scope of npm also begins with the separator, and the registry of an image can have a port.
	pinned := strings.Contains(id[strings.LastIndex(id, "/")+1:], separator)
	if version := p.Text("version"); version != "" && !pinned {
		id += separator + version
	}
	runtime := argumentsOf(p.Objects("runtimeArguments"), m)
	if len(runtime) > 0 && len(options) > 0 && runtime[0] == options[0] { // the author has written them all
		options = nil
	}
	l.Args = slices.Concat(options, runtime)
	if !slices.Contains(runtime, scalar(id)) && !slices.Contains(runtime, scalar(p.Text("identifier"))) {
		l.Args = append(l.Args, scalar(id))
	}
	l.Args = append(l.Args, argumentsOf(p.Objects("packageArguments"), m)...)
	return l
}

// argumentsOf returns the words of some arguments. A required one without a value gets a placeholder.
func argumentsOf(arguments []Object, m *masker) (words []scalar) {
	for _, a := range arguments {
		value := valueOf(a)
		if member[bool](a, "isSecret") {
			value = m.value(value)
		}
		if value == "" && member[bool](a, "isRequired") {
			value = scalar("<" + cmp.Or(a.Text("valueHint"), "VALUE") + ">")
		}
		isSwitch := !a.has("valueHint") && !a.has("format")
		if a.Text("name") != "" && a.Text("type") != "positional" && (value != "" || isSwitch) {
			words = append(words, scalar(a.Text("name")))
		}
		if value != "" {
			words = append(words, value)
		}
	}
	return words
}

// valuesOf reads a list of headers or of environment variables.
func valuesOf(inputs []Object) map[string]scalar {
	values := make(map[string]scalar)
	for _, input := range inputs {
		if name := input.Text("name"); name != "" {
			values[name] = valueOf(input)
		}
	}
	return values
}

// valueOf returns the value of an input. Nacos has defaultValue where the official registry has default.
func valueOf(input Object) scalar {
	fallback := cmp.Or(member[scalar](input, "default"), member[scalar](input, "defaultValue"))
	return cmp.Or(member[scalar](input, "value"), fallback)
}

// masker hides credentials, and notes whether it has found one.
type masker struct{ off, used bool }

// value hides all of a value, unless it is empty.
func (m *masker) value(v scalar) scalar {
	if m.off || v == "" {
		return v
	}
	m.used = true
	return passwords.Mask
}

// containerVariable matches the value of a variable that a command gives to a container.
var containerVariable = regexp.MustCompile(`((?:^|\s)(?:-e\s*|--env[=\s]\s*)["']?\w+=)("[^"]*"|'[^']*'|\S+)`)

// text hides the credentials within a URL or a command.
func (m *masker) text(text string) string {
	if !m.off && containerVariable.MatchString(text) {
		m.used = true
		text = containerVariable.ReplaceAllString(text, "${1}"+passwords.Mask)
	}
	if m.off || !passwords.IsSecret("", text) {
		return text
	}
	m.used = true
	if masked := strings.Join(passwords.Lines(text), ""); masked != text {
		return masked
	}
	return passwords.Mask
}

// launch hides every header and variable, because any name can stand for a secret.
func (m *masker) launch(l launch) launch {
	l.URL = m.text(l.URL)
	l.Command = m.text(l.Command)
	for _, values := range []map[string]scalar{l.Headers, l.Env} {
		for name, v := range values {
			values[name] = m.value(v)
		}
	}
	var flag string
	for n, word := range l.Args {
		isFlag := strings.HasPrefix(string(word), "-")
		name, value, assigns := strings.Cut(string(word), "=")
		switch {
		case assigns && (flag == "-e" || flag == "--env"): // a variable of a container
			l.Args[n] = scalar(name) + "=" + m.value(scalar(value))
		case flag != "" && !isFlag && passwords.IsSecret(flag, string(word)):
			l.Args[n] = m.value(word)
		default:
			l.Args[n] = scalar(m.text(string(word)))
		}
		flag = ""
		if isFlag && !strings.Contains(string(word), "=") {
			flag = string(word)
		}
	}
	return l
}
