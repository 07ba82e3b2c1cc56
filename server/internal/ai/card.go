package ai

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"slices"

	"rollcall/naming"
)

// agentInterface is an address in a card. A2A 0.3 has transport where 1.0 has protocolBinding.
type agentInterface struct {
	URL       string  `json:"url"`
	Transport string  `json:"transport"`
	Binding   string  `json:"protocolBinding"`
	Version   string  `json:"protocolVersion"`
	Tenant    *string `json:"tenant,omitzero"`
}

// normalizeCard checks a card, and returns a copy that clients of A2A 0.3 and of 1.0 can both read.
func normalizeCard(card Object) (Object, error) {
	if card == nil {
		return nil, missing("agentCard")
	}
	members := shape{
		jsontext.KindString: {
			"name", "version", "description", "iconUrl", "protocolVersion", "url", "preferredTransport", "documentationUrl",
		},
		jsontext.KindBeginObject: {"capabilities", "provider", "securitySchemes"},
		jsontext.KindBeginArray: {
			"skills", "additionalInterfaces", "supportedInterfaces", "security", "securityRequirements",
			"defaultInputModes", "defaultOutputModes", "signatures",
		},
		jsontext.KindTrue: {"supportsAuthenticatedExtendedCard"},
	}
	err := cmp.Or(members.check("agentCard", card),
		checkNewAgentName("agentCard.name", card.Text("name")),
		versionRule.check("agentCard.version", card.Text("version")))
	if err != nil {
		return nil, err
	}
	card = card.without("latestVersion") // clients send back what a query has returned
	if !normalizeInterfaces(card) {
		text := "agentCard has no address: give it supportedInterfaces with url, protocolBinding and protocolVersion, " +
			"or else url, preferredTransport and protocolVersion"
		return nil, &naming.InvalidError{Fault: naming.FaultMissing, Field: "agentCard", Text: text}
	}
	card.setDefault("description", "")
	card.setDefault("capabilities", Object{})
	for _, name := range []string{"skills", "defaultInputModes", "defaultOutputModes"} {
		card.setDefault(name, []string{})
	}
	if capabilities := card.Object("capabilities"); capabilities.has("extendedAgentCard") {
		card["supportsAuthenticatedExtendedCard"] = capabilities["extendedAgentCard"]
	} else if card.has("supportsAuthenticatedExtendedCard") {
		card.set("capabilities", capabilities.with("extendedAgentCard", card["supportsAuthenticatedExtendedCard"]))
	}
	return card, normalizeSecurity(card)
}

// normalizeInterfaces writes the addresses of a card in both forms. It reports whether there is one.
func normalizeInterfaces(card Object) bool {
	all := completed(member[[]agentInterface](card, "supportedInterfaces"), agentInterface{})
	if len(all) == 0 {
		preferred := agentInterface{
			URL: card.Text("url"), Binding: card.Text("preferredTransport"), Version: card.Text("protocolVersion"),
		}
		all = completed([]agentInterface{preferred}, preferred)
		if len(all) == 0 {
			return false
		}
		all = append(all, completed(member[[]agentInterface](card, "additionalInterfaces"), preferred)...)
	}
	setInterfaces(card, all, all[0], all[1:])
	return true
}

// completed fills the gaps of some interfaces from another one, and drops those that stay incomplete.
func completed(all []agentInterface, defaults agentInterface) []agentInterface {
	for n := range all {
		i := &all[n]
		i.Binding = cmp.Or(i.Binding, i.Transport, defaults.Binding)
		i.Transport = cmp.Or(i.Transport, i.Binding)
		i.Version = cmp.Or(i.Version, defaults.Version)
	}
	return slices.DeleteFunc(all, func(i agentInterface) bool { return i.URL == "" || i.Binding == "" || i.Version == "" })
}

func setInterfaces(card Object, all []agentInterface, preferred agentInterface, additional []agentInterface) {
	card.set("supportedInterfaces", all)
	card.set("additionalInterfaces", additional)
	card.set("url", preferred.URL)
	card.set("preferredTransport", preferred.Binding)
	card.set("protocolVersion", preferred.Version)
}

// requirement is an element of securityRequirements in A2A 1.0. That of security in 0.3 maps schemes to their scopes.
type requirement struct {
	Schemes map[string]scopeList `json:"schemes"`
}

type scopeList struct {
	List []string `json:"list"`
}

// normalizeSecurity writes the security requirements in both forms, so that no client takes the agent for an open one.
// That of 1.0 wins.
func normalizeSecurity(card Object) error {
	var flat []map[string][]string
	var nested []requirement
	// The Java SDK 3.2 writes the member of 1.0 in the form of 0.3.
	if len(member[[]map[string][]string](card, "securityRequirements")) > 0 {
		card["security"] = card["securityRequirements"]
		delete(card, "securityRequirements")
	}
	switch {
	case card.has("securityRequirements"):
		err := json.Unmarshal(card["securityRequirements"], &nested, json.RejectUnknownMembers(true))
		if err != nil {
			return invalid("agentCard.securityRequirements", `must have the form [{"schemes":{"SCHEME":{"list":["SCOPE"]}}}]`)
		}
		for _, r := range nested {
			schemes := make(map[string][]string)
			for name, scopes := range r.Schemes {
				schemes[name] = scopes.List
			}
			flat = append(flat, schemes)
		}
		card.set("security", flat)
	case card.has("security"):
		if json.Unmarshal(card["security"], &flat) != nil {
			return invalid("agentCard.security", `must have the form [{"SCHEME":["SCOPE"]}]`)
		}
		for _, schemes := range flat {
			r := requirement{make(map[string]scopeList)}
			for name, scopes := range schemes {
				r.Schemes[name] = scopeList{scopes}
			}
			nested = append(nested, r)
		}
		card.set("securityRequirements", nested)
	}
	return nil
}
