package endpoint

// Text is a result in plain text.
type Text string

// MediaType returns the value of the header Content-Type.
func (Text) MediaType() string { return "text/plain;charset=UTF-8" }

// PEM is a certificate.
type PEM string

// MediaType returns the value of the header Content-Type.
func (PEM) MediaType() string { return "application/x-pem-file" }

// YAML is a result in YAML.
type YAML string

// MediaType returns the value of the header Content-Type.
func (YAML) MediaType() string { return "application/yaml;charset=UTF-8" }

// Backup is a snapshot of all persistent data. It only marks the stream, and is always empty.
type Backup string

// MediaType returns the value of the header Content-Type.
func (Backup) MediaType() string { return "application/octet-stream" }

// Zip is a body or a result that is a zip file.
type Zip struct{}

// MediaType returns the value of the header Content-Type.
func (Zip) MediaType() string { return "application/zip" }

// EventStream is a result of server-sent events.
type EventStream struct{}

// MediaType returns the value of the header Content-Type.
func (EventStream) MediaType() string { return "text/event-stream" }
