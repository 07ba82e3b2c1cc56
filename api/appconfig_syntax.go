package api

// The modes of a [SyntaxSetting].
const (
	SyntaxOff    = "off"
	SyntaxWarn   = "warn" // the default
	SyntaxRefuse = "refuse"
)

// SyntaxQuery names a namespace; empty: the default one.
type SyntaxQuery struct {
	Namespace string `query:"namespace"`
}

// SyntaxChange sets the mode of a namespace.
type SyntaxChange struct {
	Mode string `json:"mode"`
}

// SyntaxSetting says what happens to a configuration with a syntax error in a namespace.
type SyntaxSetting struct {
	Namespace string `json:"namespace"`
	Mode      string `json:"mode"`
}

// SyntaxText is a text to check. Type decides its format, or else the extension of DataID.
type SyntaxText struct {
	DataID  string `json:"dataId,omitempty"`
	Type    string `json:"type,omitempty"`
	Content string `json:"content"`
}

// SyntaxVerdict is the result of a check. The position of the first error or warning counts from 1, in characters.
type SyntaxVerdict struct {
	Format  string `json:"format"` // yaml, json, xml, toml or properties; empty: the text was not checked
	Broken  bool   `json:"broken"`
	Warning bool   `json:"warning,omitempty"` // the text is valid YAML, but Spring Boot cannot load it
	Line    int    `json:"line,omitempty"`
	Column  int    `json:"column,omitempty"`
	Message string `json:"message,omitempty"` // may quote the text
}
