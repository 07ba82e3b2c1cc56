package render

import "text/template/parse"

// visitConstantCalls visits the calls below a node of a template that have at least one argument, and only constant texts.
func visitConstantCalls(node parse.Node, visit func(function string, args []string)) {
	if command, ok := node.(*parse.CommandNode); ok {
		var args []string
		for _, arg := range command.Args[1:] {
			if text, constant := arg.(*parse.StringNode); constant {
				args = append(args, text.Text)
			}
		}
		function, named := command.Args[0].(*parse.IdentifierNode)
		if named && len(args) > 0 && len(args) == len(command.Args)-1 {
			visit(function.Ident, args)
		}
	}
	for _, child := range childrenOf(node) {
		visitConstantCalls(child, visit)
	}
}

func childrenOf(node parse.Node) (children []parse.Node) {
	switch n := node.(type) {
	case *parse.ListNode:
		if n != nil { // a missing else
			return n.Nodes
		}
	case *parse.PipeNode:
		if n != nil { // a template without an argument
			for _, command := range n.Cmds {
				children = append(children, command)
			}
		}
	case *parse.CommandNode:
		return n.Args
	case *parse.ChainNode:
		return []parse.Node{n.Node}
	case *parse.ActionNode:
		return []parse.Node{n.Pipe}
	case *parse.TemplateNode:
		return []parse.Node{n.Pipe}
	case *parse.IfNode:
		return []parse.Node{n.Pipe, n.List, n.ElseList}
	case *parse.RangeNode:
		return []parse.Node{n.Pipe, n.List, n.ElseList}
	case *parse.WithNode:
		return []parse.Node{n.Pipe, n.List, n.ElseList}
	}
	return children
}
