package server

// Limits stop one faulty application before it exhausts the memory of the nodes. They refuse only
// growth: renewals and removals always work. 0 means no limit.
type Limits struct {
	Namespaces int `koanf:"namespaces" doc:"maximum number of namespaces; 0: unlimited"`
	Services   int `koanf:"services" doc:"maximum number of services in a namespace; 0: unlimited"`
	Instances  int `koanf:"instances" doc:"maximum number of instances in a namespace; 0: unlimited"`
	MetadataMB int `koanf:"metadata-mb" unit:"MB" doc:"maximum size of the metadata of all instances and services in a namespace, in MB; 0: unlimited"`
	Batch      int `koanf:"batch" doc:"maximum number of instances in one request; 0: unlimited"`
}

// maxLimit keeps twice a limit, in bytes, within an int.
const maxLimit = 1 << 30

func defaultLimits() Limits {
	return Limits{Namespaces: 10_000, Services: 150_000, Instances: 1_500_000, MetadataMB: 256, Batch: 10_000}
}

type limitFlag struct {
	name  string
	value int
}

func (l Limits) flags() []limitFlag {
	return []limitFlag{
		{"limit-namespaces", l.Namespaces},
		{"limit-services", l.Services},
		{"limit-instances", l.Instances},
		{"limit-metadata-mb", l.MetadataMB},
		{"limit-batch", l.Batch},
	}
}
