package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/itchyny/gojq"
	"go.yaml.in/yaml/v4"

	"rollcall/internal/text/printable"
)

// outputFormats returns the values of -o.
func outputFormats() []string { return []string{"table", "wide", "json", "yaml", "name"} }

// CheckOutput validates -o and compiles --jq, so that a mistake is found before the command changes anything.
func (t *Tool) CheckOutput() error {
	if !slices.Contains(outputFormats(), t.Output) {
		return Usagef("output is %q: it must be table, wide, json, yaml or name", t.Output)
	}
	if t.JQ == "" {
		return nil
	}
	if t.Output == "table" {
		t.Output = "json"
	}
	if !t.Structured() {
		return Usagef("--jq filters JSON, and output is %s: leave out -o, or use -o json or -o yaml", t.Output)
	}
	query, err := gojq.Parse(t.JQ)
	if err == nil {
		t.filter, err = gojq.Compile(query)
	}
	if err != nil {
		return Usagef("jq is %q: %w; an example is '.items[].name'", t.JQ, err)
	}
	return nil
}

// Structured reports whether the output is JSON or YAML.
func (t *Tool) Structured() bool { return t.Output == "json" || t.Output == "yaml" }

// PrintRecord writes one value of a stream: a line of JSON, a YAML document, or the results of --jq.
func (t *Tool) PrintRecord(w io.Writer, v any) error {
	return t.eachResult(w, v, func(v any) error {
		if t.Output == "yaml" {
			Printf(w, "---\n")
			return writeYAML(w, v)
		}
		return writeJSON(w, v, "")
	})
}

// Encode writes v, or the results of --jq, as JSON or YAML.
func (t *Tool) Encode(w io.Writer, v any) error {
	documents := 0
	return t.eachResult(w, v, func(v any) error {
		if t.Output != "yaml" {
			return writeJSON(w, v, "  ")
		}
		if documents++; documents > 1 {
			Printf(w, "---\n")
		}
		return writeYAML(w, v)
	})
}

// eachResult calls write with v, or with each result of --jq. It prints results that are strings itself.
func (t *Tool) eachResult(w io.Writer, v any, write func(any) error) error {
	if t.filter == nil {
		return write(v)
	}
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	var plain any
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber() // a float64 would round versions and indexes
	if err := decoder.Decode(&plain); err != nil {
		return err
	}
	results := t.filter.RunWithContext(t.command.Root().Context(), plain)
	for result, ok := results.Next(); ok && err == nil; result, ok = results.Next() {
		switch result := result.(type) {
		case error:
			if halt, ok := errors.AsType[*gojq.HaltError](result); ok && halt.Value() == nil {
				return nil
			}
			err = fmt.Errorf("jq %q: %w; -o json shows its input", t.JQ, result)
		case string:
			_, err = fmt.Fprintln(printable.Writer(w), result)
		default:
			text, _ := gojq.Marshal(result) // it has no errors, and writes NaN as jq does
			err = write(json.RawMessage(text))
		}
	}
	return err
}

func writeJSON(w io.Writer, v any, indent string) error {
	e := json.NewEncoder(printable.Writer(w))
	e.SetIndent("", indent)
	e.SetEscapeHTML(false)
	return e.Encode(v)
}

// writeYAML writes v with the names and the order of its JSON fields.
func writeYAML(w io.Writer, v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	document, err := yamlNode(decoder)
	if err != nil {
		return err
	}
	out, err := yaml.Dump(document, yaml.WithV3Defaults(), yaml.WithIndent(2), yaml.WithLineWidth(-1))
	if err != nil {
		return err
	}
	_, err = printable.Writer(w).Write(out)
	return err
}

// yamlNode converts the next JSON value. The YAML parser refuses some valid JSON, such as long keys.
func yamlNode(d *json.Decoder) (*yaml.Node, error) {
	token, err := d.Token()
	if err != nil {
		return nil, err
	}
	node := new(yaml.Node)
	switch token := token.(type) {
	case json.Number:
		return &yaml.Node{Kind: yaml.ScalarNode, Value: token.String()}, nil
	case json.Delim:
		node.Kind = yaml.SequenceNode
		if token == '{' {
			node.Kind = yaml.MappingNode
		}
	default:
		if text, ok := token.(string); ok && printable.Text(text) != text {
			return &yaml.Node{Kind: yaml.ScalarNode, Style: yaml.DoubleQuotedStyle, Value: text}, nil
		}
		return node, node.Encode(token)
	}
	for d.More() {
		child, err := yamlNode(d)
		if err != nil {
			return nil, err
		}
		node.Content = append(node.Content, child)
	}
	_, err = d.Token()
	return node, err
}
