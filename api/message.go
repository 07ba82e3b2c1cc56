package api

import "encoding/json"

// Message is a sentence, or a part of one, for a program that words it in its own language. It accompanies a
// field with the English text.
type Message struct {
	// Code identifies the wording. Codes are added, never renamed, and keep their parameters.
	Code string `json:"code"`
	// Params are the values by name; empty ones are absent. Times are RFC 3339, durations are like "1m30s", and
	// lists have commas. The parameter "detail" is free text from a user, a library, an event or another node.
	Params map[string]string `json:"params,omitempty"`
	// Parts are the parameters that are messages themselves. Most have one element.
	Parts map[string][]*Message `json:"parts,omitempty"`
}

// EncodedMessage is the JSON of a [Message], or empty. It keeps a struct comparable with ==.
type EncodedMessage string

// Encode returns the encoding of a message, which is empty for nil.
func (m *Message) Encode() EncodedMessage {
	if m == nil {
		return ""
	}
	encoded, _ := json.Marshal(m) // strings have no error
	return EncodedMessage(encoded)
}

// Decode returns the message; nil if there is none.
func (e EncodedMessage) Decode() (m *Message) {
	_ = json.Unmarshal([]byte(e), &m) // only an empty one fails
	return m
}

// MarshalJSON writes the message as an object.
func (e EncodedMessage) MarshalJSON() ([]byte, error) { return json.Marshal(e.Decode()) }

// UnmarshalJSON reads a message. Equal messages get equal encodings.
func (e *EncodedMessage) UnmarshalJSON(text []byte) error {
	var m *Message
	err := json.Unmarshal(text, &m)
	*e = m.Encode()
	return err
}
