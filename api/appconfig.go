package api

// Configs is the answer to GET /rollcall/v1/appconfig and /rollcall/v1/appconfig/versions.
type Configs struct {
	Configs []ConfigState `json:"configs"`
}

// ConfigState is a configuration of applications, or one of its former versions.
type ConfigState struct {
	Namespace  string `json:"namespace"`
	Group      string `json:"group"`
	DataID     string `json:"dataId"`
	Type       string `json:"type"`
	MD5        string `json:"md5"`
	Bytes      int    `json:"bytes"`
	ModifiedMs int64  `json:"modifiedMs"`
	User       string `json:"user,omitempty"` // the author
	From       string `json:"from"`           // the address of the author
	Content    string `json:"content,omitempty"`

	Description string `json:"description,omitempty"`
	App         string `json:"app,omitempty"`
	Tags        string `json:"tags,omitempty"`    // separated by commas
	DataKey     string `json:"dataKey,omitempty"` // of an encrypted content; only beside the content
}
