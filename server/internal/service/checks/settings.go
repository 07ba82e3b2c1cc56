package checks

import (
	"cmp"
	"time"

	"rollcall/naming"
	"rollcall/server/internal/service/probe"
)

// checkedPort returns the port at which an instance is probed.
func checkedPort(i *naming.Registration, c *naming.Cluster) uint16 {
	if c.UseInstancePort || c.Checker.Type == naming.CheckMySQL {
		return uint16(i.Port)
	}
	return uint16(c.CheckPort)
}

// endpointOf returns where and how an instance is probed. The credentials of the cluster must be decrypted.
func endpointOf(i *naming.Registration, c *naming.Cluster) probe.Endpoint {
	return probe.Endpoint{Host: probe.HostOf(i.IP), Port: checkedPort(i, c), Settings: probe.SettingsOf(c.Checker)}
}

// decryptedCluster is [Checker.clusterOf] with decrypted credentials.
func (c *Checker) decryptedCluster(i Instance) *naming.Cluster {
	cluster := c.clusterOf(i)
	cluster.Checker = c.vault.Decrypt(i.Service, i.Cluster, cluster.Checker)
	return cluster
}

// rules combines the settings of a target with the switches.
func (c *Checker) rules(t *target) rules {
	checker, now := t.settings.Value(), c.switches()
	times := now.TCPCheck
	switch checker.Type {
	case naming.CheckHTTP, naming.CheckGRPC:
		times = now.HTTPCheck
	case naming.CheckMySQL:
		times = now.MySQLCheck
	}
	ms := func(n int) time.Duration { return time.Duration(n) * time.Millisecond }
	return rules{
		rise: int32(cmp.Or(checker.Rise, now.CheckTimes)), fall: int32(cmp.Or(checker.Fall, now.CheckTimes)),
		interval: checker.Interval, pending: min(ms(times.MinMs), checker.Interval), silent: ms(times.MaxMs),
		factor: cmp.Or(times.Factor, 1), strict: checker.Strict, exact: checker.Fall != 0,
	}
}
