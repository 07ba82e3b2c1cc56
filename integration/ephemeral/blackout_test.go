package ephemeral

import (
	"testing"
	"time"

	. "rollcall/integration"
)

func TestBlackout_ListsStayWhole_AndTheDeadLeaveAfterTheGracePeriod(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		s := NewService(t)
		const slow, dies, leaves = "10.0.0.1", "10.0.0.2", "10.0.0.3"
		Connect(t, c.Nodes[0].GRPCAddr()).Register(t, s, Instance(slow, 80)).OK(t)
		Connect(t, c.Nodes[1].GRPCAddr()).Register(t, s, Instance(dies, 80)).OK(t)
		leaving := Connect(t, c.Nodes[2].GRPCAddr())
		leaving.Register(t, s, Instance(leaves, 80)).OK(t)
		<-time.After(time.Second)
		leaving.Deregister(t, s, Instance(leaves, 80)).OK(t)
		<-time.After(2 * time.Second)
		for _, seconds := range []int{3, 40} { // until the second crash, and until the client is back
			for _, n := range c.Nodes {
				n.Kill(t)
			}
			<-time.After(2 * time.Second)
			c.StartAll(t)
			for range seconds {
				for _, n := range c.Nodes {
					RequireHosts(t, n, s, slow+":80", dies+":80")
				}
				<-time.After(time.Second)
			}
		}
		Connect(t, c.Nodes[2].GRPCAddr()).Register(t, s, Instance(slow, 80)).OK(t)
		for _, n := range c.Nodes {
			Eventually(t, Secs(10), HostsAre(t, n, s, slow+":80"))
		}
	})
}

func TestBlackout_DeregistrationsApplyAtOnce(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		for _, ip := range []string{"10.0.0.1", "10.0.0.2", "10.0.0.3"} {
			Connect(t, n.GRPCAddr()).Register(t, s, Instance(ip, 80)).OK(t)
		}
		<-time.After(time.Second)
		n.Kill(t)
		n.Restart(t)
		Connect(t, n.GRPCAddr()).Deregister(t, s, Instance("10.0.0.1", 80)).OK(t)
		n.RequireTool(t, "instance", "deregister", s.Name, "10.0.0.2:80")
		RequireHosts(t, n, s, "10.0.0.3:80")
	})
}
