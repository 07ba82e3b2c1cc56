package api

import (
	"encoding/json"
	"strings"
)

// Topics of GET stream. [ServiceTopic] returns that of one service.
const (
	TopicService  = "service"
	TopicServices = "services"
	TopicNodes    = "nodes"
	TopicEvents   = "events"
)

// ServiceTopic returns the topic of one service.
func ServiceTopic(namespace, group, service string) string {
	return TopicService + ":" + strings.NewReplacer("%", "%25", ",", "%2C").Replace(namespace+"##"+group+"@@"+service)
}

// StreamQuery selects the content of a stream.
type StreamQuery struct {
	Topics string `query:"topics,required"` // separated by commas
	// Namespace limits the topics services and events, and is the default of a service's topic.
	Namespace string `query:"namespace"`
	Clusters  string `query:"clusters"` // of the lists of services, separated by commas; empty: all
}

// Update is one message of a stream. Each topic begins with one that has Reset set.
type Update struct {
	Topic    string `json:"topic"`    // as in the request
	Revision uint64 `json:"revision"` // grows with each message of a stream
	// Reset says that changes may have been omitted: read the topic's resource again.
	Reset bool `json:"reset,omitempty"`

	// List has the instances of a service as clients get them, in the format of Nacos. It may equal
	// the last one, for example after a change of a disabled instance.
	List     json.RawMessage `json:"list,omitempty"`
	Services []ServiceName   `json:"services,omitempty"` // that have changed, appeared or disappeared
	Nodes    []NodeState     `json:"nodes,omitempty"`    // all
	Events   []Event         `json:"events,omitempty"`   // that this node has recorded, oldest first
}
