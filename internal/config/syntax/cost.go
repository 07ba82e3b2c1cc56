package syntax

import "strings"

// MaxCost is the cost of the most expensive check: about 100 MB. A parser builds a tree, and 2 MB can hold a million
// nodes. A unit of cost stands for about 350 bytes.
const MaxCost = 300_000

// Cost estimates the memory that [Check] allocates beyond copies of the content. It is at most [MaxCost].
func Cost(format, content string) (cost int) {
	switch format {
	case "yaml":
		_, cost = affordableYAML(content)
	case "toml":
		for _, sign := range []string{",", "=", "[", "{", "."} {
			cost += strings.Count(content, sign)
		}
	case "xml":
		cost = strings.Count(content, "<")/2 + 3*strings.Count(content, "=") // attributes are kept until the tag ends
	}
	return min(cost, MaxCost)
}

// affordableYAML returns the length of the start of text that the parser reads within [MaxCost], and its cost.
func affordableYAML(text string) (length, cost int) {
	tagPrefixes := 0
	for i := range len(text) {
		switch text[i] {
		case ',', '[', '{':
			cost += 3 // the parser also queues all tokens of a flow collection
		case '#':
			cost++
		case '-', ':', '?':
			if i+1 == len(text) || text[i+1] <= ' ' || text[i+1] == 0xC2 || text[i+1] == 0xE2 { // blanks and line ends
				cost++
			}
		case '%':
			if strings.HasPrefix(text[i:], "%TAG") {
				directive, _, _ := strings.Cut(text[i:], "\n")
				tagPrefixes += len(directive)
			}
			fallthrough
		case '!':
			cost += tagPrefixes / 350 // a tag is compared with all prefixes, and copies one
		}
		if cost > MaxCost {
			return i, cost
		}
	}
	return len(text), cost
}
