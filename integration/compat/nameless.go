package compat

import "maps"

// withoutName changes the recorded answer to a subscription of the Java SDK into that of Rollcall, whose list has no
// name, group or clusters. It also returns those keys if the answer has them, since the matcher allows further keys.
// Every other recorded answer is returned as it is.
func (p *Player) withoutName(step Step, recorded, got any) (want any, found []Difference) {
	request, _ := step.Body.(map[string]any)
	response, _ := recorded.(map[string]any)
	subscribed := step.Type == "SubscribeServiceRequest" && request["subscribe"] == true && response["success"] == true
	if !p.nameless || !subscribed || !p.conns[step.Conn].java {
		return recorded, nil
	}
	list := maps.Clone(serviceInfoOf(recorded))
	for _, key := range []string{"name", "groupName", "clusters"} {
		delete(list, key)
		if value, ok := serviceInfoOf(got)[key]; ok {
			found = append(found, Difference{"/serviceInfo/" + key, absent, show(value)})
		}
	}
	response = maps.Clone(response)
	response["serviceInfo"] = list
	return response, found
}

func serviceInfoOf(body any) map[string]any {
	object, _ := body.(map[string]any)
	list, _ := object["serviceInfo"].(map[string]any)
	return list
}
