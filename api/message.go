package api

// Message is a sentence, or a part of one, for a program that words it in its own language. It accompanies a
// field with the English text. Structs refer to it by pointer, so compare them with [reflect.DeepEqual].
type Message struct {
	// Code identifies the wording. Codes are added, never renamed, and keep their parameters.
	Code string `json:"code"`
	// Params are the values by name; empty ones are absent. Times are RFC 3339, durations are like "1m30s", and
	// lists have commas. The parameter "detail" is free text from a user, a library, an event or another node.
	Params map[string]string `json:"params,omitempty"`
	// Parts are the parameters that are messages themselves. Most have one element.
	Parts map[string][]*Message `json:"parts,omitempty"`
}
