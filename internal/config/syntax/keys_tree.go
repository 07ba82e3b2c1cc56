package syntax

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"rollcall/internal/config/jsoncomment"
)

func (f *flattener) readYAML(ctx context.Context, text string) error {
	if Cost("yaml", text) > maxTreeCost {
		return ErrTooLarge
	}
	loader, err := yaml.NewLoader(interruptible{ctx, strings.NewReader(text)})
	for err == nil {
		var document yaml.Node
		if err = loader.Load(&document); err != nil {
			break
		}
		if err := f.readTree(document.Content[0]); err != nil {
			return err
		}
	}
	if !errors.Is(err, io.EOF) {
		return ErrUnparsable
	}
	return nil
}

func (f *flattener) readJSON(text string) error {
	text = jsoncomment.Blank(text)
	if strings.Trim(text, blanks) == "" {
		return nil
	}
	decoder, nodes := json.NewDecoder(strings.NewReader(text)), 0
	decoder.UseNumber()
	root, err := jsonTree(decoder, &nodes, 0)
	if err != nil {
		return err
	}
	if _, err := decoder.Token(); !errors.Is(err, io.EOF) {
		return ErrUnparsable
	}
	return f.readTree(root)
}

// jsonTree reads the next value, and counts its nodes.
func jsonTree(decoder *json.Decoder, nodes *int, depth int) (*yaml.Node, error) {
	if *nodes++; *nodes > maxTreeCost || depth > maxDepth {
		return nil, ErrTooLarge
	}
	token, err := decoder.Token()
	node := &yaml.Node{Kind: yaml.SequenceNode}
	switch {
	case err != nil:
		return nil, ErrUnparsable
	case token == nil:
		return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!null"}, nil
	case token == json.Delim('{'):
		node.Kind = yaml.MappingNode
	case token != json.Delim('['):
		return &yaml.Node{Kind: yaml.ScalarNode, Style: yaml.DoubleQuotedStyle, Value: fmt.Sprint(token)}, nil
	}
	for decoder.More() || node.Kind == yaml.MappingNode && len(node.Content)%2 == 1 {
		child, err := jsonTree(decoder, nodes, depth+1)
		if err != nil {
			return nil, err
		}
		node.Content = append(node.Content, child)
	}
	if _, err := decoder.Token(); err != nil {
		return nil, ErrUnparsable
	}
	return node, nil
}

// readTree reads one document.
func (f *flattener) readTree(root *yaml.Node) error {
	switch {
	case root.Kind == yaml.ScalarNode && root.Tag != "!!null":
		return ErrUnparsable
	case len(root.Content) == 0:
		return f.spend(0)
	}
	if err := f.walk("", root, 0); err != nil {
		return err
	}
	return f.endDocument()
}

// walk adds the properties at and below key. The limit on depth ends an alias that contains itself.
func (f *flattener) walk(key string, node *yaml.Node, depth int) error {
	switch node = cmp.Or(node.Alias, node); {
	case depth > maxDepth:
		return ErrTooLarge
	case node.Tag == "!!null":
		return f.add(key, "")
	case len(node.Content) == 0:
		return f.add(key, springValue(node).text)
	}
	if err := f.spend(len(key)); err != nil {
		return err
	}
	if node.Kind == yaml.SequenceNode {
		for n, child := range node.Content {
			if err := f.walk(key+"["+strconv.Itoa(n)+"]", child, depth+1); err != nil {
				return err
			}
		}
		return nil
	}
	members, err := f.appendMembers(nil, node, map[string]bool{}, depth)
	if err != nil {
		return err
	}
	for _, m := range slices.Backward(members) {
		dot := "."
		if key == "" || strings.HasPrefix(m.name, "[") {
			dot = ""
		}
		if err := f.walk(key+dot+m.name, m.value, depth+1); err != nil {
			return err
		}
	}
	return nil
}

type member struct {
	name  string
	value *yaml.Node
}

// appendMembers appends the members of a mapping that are not seen yet, in order of precedence: its own from
// the last to the first, and then those that it merges.
func (f *flattener) appendMembers(members []member, node *yaml.Node, seen map[string]bool, depth int) (_ []member, err error) {
	switch {
	case node.Kind != yaml.MappingNode:
		return nil, ErrUnparsable
	case depth > maxDepth:
		return nil, ErrTooLarge
	}
	for i := len(node.Content) - 2; i >= 0; i -= 2 {
		key := cmp.Or(node.Content[i].Alias, node.Content[i])
		if key.Kind != yaml.ScalarNode {
			return nil, ErrUnparsable
		}
		if err := f.spend(len(key.Value)); err != nil {
			return nil, err
		}
		name := key.Value
		if !isSpringString(key) {
			name = "[" + springValue(key).text + "]"
		}
		if key.Tag != "!!merge" && !seen[name] {
			seen[name], members = true, append(members, member{name, node.Content[i+1]})
		}
	}
	for merged := range mergedBy(node) {
		if err := f.spend(0); err != nil {
			return nil, err
		}
		if members, err = f.appendMembers(members, cmp.Or(merged.Alias, merged), seen, depth+1); err != nil {
			return nil, err
		}
	}
	return members, nil
}

// mergedBy yields the nodes that the merge keys of a mapping name.
func mergedBy(mapping *yaml.Node) iter.Seq[*yaml.Node] {
	return func(yield func(*yaml.Node) bool) {
		for pair := range slices.Chunk(mapping.Content, 2) {
			if pair[0].Tag != "!!merge" {
				continue
			}
			nodes := pair[1:]
			if value := cmp.Or(pair[1].Alias, pair[1]); value.Kind == yaml.SequenceNode {
				nodes = value.Content
			}
			for _, node := range nodes {
				if !yield(node) {
					return
				}
			}
		}
	}
}
