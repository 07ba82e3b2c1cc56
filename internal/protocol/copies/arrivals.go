package copies

const (
	// ArrivalsRequest is the type of the gRPC request with [Arrivals].
	ArrivalsRequest = "RollcallArrivalsRequest"
	// ArrivalsAnswer is the type of its answer, which is empty.
	ArrivalsAnswer = "RollcallArrivalsResponse"
)

// Arrivals names copies whose instances the link has seen register in the other registry. A copy alone does not prove
// that, because it may repeat an outdated list or come from a hold.
type Arrivals struct {
	Namespace string    `json:"namespace"`
	Group     string    `json:"groupName"`
	Service   string    `json:"serviceName"`
	Instances []Address `json:"instances"`
}

// Address identifies an instance in a service.
type Address struct {
	Cluster string `json:"clusterName"`
	IP      string `json:"ip"`
	Port    int    `json:"port"`
}
