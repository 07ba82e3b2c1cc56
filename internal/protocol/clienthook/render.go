package clienthook

const (
	// RenderRequest is the type of the request in which a renderer reports a [RenderResult]. It is also the name of the
	// ability by which client and server announce it.
	RenderRequest = "RollcallRenderRequest"
	// RenderAnswer is the type of its answer.
	RenderAnswer = "RollcallRenderResponse"
)

// RenderResult is the result of an attempt to bring a file up to date. It has no reason, because the output of a reload
// command may quote a secret.
type RenderResult struct {
	Failed bool `json:"failed"`
	// Unknown names the first of the services that the file lacks because they do not exist.
	Unknown string `json:"unknown,omitempty"`
	// InvalidTemplate is set while the renderer uses a previous template, because it cannot read the present one.
	InvalidTemplate bool `json:"invalidTemplate,omitempty"`
}
