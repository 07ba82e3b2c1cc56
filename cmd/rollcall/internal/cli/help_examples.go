package cli

import (
	"strings"

	"github.com/spf13/cobra"
)

// examples has the arguments of two examples for commands without their own, by the path of the command.
//
//nolint:gochecknoglobals // constants
var examples = map[string][2]string{
	"server":               {"", "--node n1 --bind 10.0.0.1 --join 10.0.0.2:7847 --secret-file secret"},
	"config validate":      {"--config node.yaml", "--port 18848 --bind 10.0.0.1"},
	"config defaults":      {"", "> node.yaml"},
	"secret new":           {"--file secret", ">> secret"},
	"secret fingerprint":   {"secret", "/etc/rollcall/secret"},
	"snapshot save":        {"monday.snap", "- | gzip > monday.snap.gz"},
	"snapshot export":      {"rollcall.backup", "rollcall.backup --data-dir /var/lib/rollcall"},
	"snapshot inspect":     {"monday.snap", "monday.snap --secret-file secret"},
	"snapshot restore":     {"monday.snap --dry-run", "monday.snap --wait --yes"},
	"appconfig list":       {"", "-A --name 'shop-*' --type yaml"},
	"appconfig get":        {"shop.yaml", "shop.yaml --number 12 -n test > shop.yaml"},
	"appconfig set":        {"shop.yaml ./shop.yaml --note 'raise the pool'", "shop.yaml -n test --if-number 12 < shop.yaml"},
	"appconfig search":     {"db1.internal", "-i password -n test -o json"},
	"appconfig remove":     {"shop.yaml", "shop.yaml --group SHOP"},
	"appconfig history":    {"shop.yaml", "shop.yaml --all -o json"},
	"appconfig rollback":   {"shop.yaml --wait", "shop.yaml --to 12 -n test --note 'pool too large'"},
	"appconfig restore":    {"shop.yaml 1", "shop.yaml --number 12 -n test"},
	"appconfig import":     {"nacos1:8848", "nacos1:8848 -n test"},
	"login":                {"anna", "anna --server n1:8848 --password-file password"},
	"logout":               {"", "--context prod"},
	"user list":            {"", "-o name"},
	"user add":             {"anna --role admin", "ben --role reader --password-file password"},
	"user password":        {"anna", "anna --password-file password"},
	"user grant":           {"ben operator", "ben shop --context prod"},
	"user revoke":          {"ben operator", "ben shop --context prod"},
	"user disable":         {"ben", "ben --context prod"},
	"user enable":          {"ben", "ben --context prod"},
	"user logout":          {"ben", "ben --context prod"},
	"user remove":          {"ben", "ben --yes"},
	"user import":          {"nacos1:8848 --username nacos", "nacos1:8848 --username nacos --password-file password"},
	"role list":            {"", "-o yaml"},
	"role allow":           {"shop rw 'public:*:*'", "shop r 'test:*:*'"},
	"role deny":            {"shop rw 'public:*:*'", "shop r 'test:*:*'"},
	"role remove":          {"shop", "shop --yes"},
	"token list":           {"", "-o json"},
	"token add":            {"orders --role writer", "prometheus --role monitor > token"},
	"token remove":         {"3f9a1c2e", "3f9a1c2e --yes"},
	"auth report":          {"", "--watch"},
	"appconfig rotate-key": {"", "--server node1:8848"},
	"auth rotate":          {"", "--now"},
	"ca":                   {"> ca.pem", "--server n1:8848"},
	"healthcheck":          {"", "--server n1:8848"},
	"bench":                {"register", "fanout --instances 50 --server n1:8848"},
}

func addExamples(c *cobra.Command) {
	for _, sub := range c.Commands() {
		addExamples(sub)
	}
	if two, ok := examples[strings.TrimPrefix(c.CommandPath(), "rollcall ")]; ok && c.Example == "" {
		line := func(args string) string { return "  " + strings.TrimSpace(c.CommandPath()+" "+args) }
		c.Example = line(two[0]) + "\n" + line(two[1])
	}
}
